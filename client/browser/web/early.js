// Runs before the first paint: applies the saved theme and moves the access key from the URL to local storage.
{
  const takeKey = () => {
    const key = /^#key=(\w+)$/.exec(location.hash)?.[1];
    if (!key) return;
    // Several wall displays can be served through one proxy, and then share the browser's local storage. So store a
    // separate key for each URL path.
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
