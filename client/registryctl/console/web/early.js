// Runs before the first paint: applies the saved theme and moves the access key from the URL to local storage.
{
  const takeKey = () => {
    const key = /^#key=(\w+)$/.exec(location.hash)?.[1];
    if (!key) return;
    // Wall displays that one proxy serves share the browser's storage, so each URL path stores its key in a separate
    // item.
    localStorage.setItem(location.pathname === '/' ? 'key' : `key:${location.pathname}`, key);
    history.replaceState(null, '', location.pathname);
  };
  takeKey();
  addEventListener('hashchange', takeKey);

  const look = document.documentElement.dataset;
  const system = matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light';
  look.theme = localStorage.getItem('theme') ?? system;
  look.rising = localStorage.getItem('rising') ?? 'red';
}
