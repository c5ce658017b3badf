// A reverse proxy that serves walls under paths of one site, as a web server in front of them does.
import { once } from 'node:events';
import { createServer, request } from 'node:https';

/**
 * Starts the proxy on the loopback interface. It removes the path prefix from each request, and
 * responds with 404 to a request outside all prefixes.
 * @param {{ cert: Buffer, key: Buffer, ca: Buffer, servername: string }} tls what the proxy presents, and how it verifies the walls
 * @param {Record<string, number>} ports the port of a wall for each prefix, such as `/carbon/`
 * @returns {Promise<{ origin: string, close: () => void }>}
 */
export async function startProxy({ cert, key, ca, servername }, ports) {
  const server = createServer({ cert, key }, (incoming, outgoing) => {
    const url = incoming.url ?? '';
    const prefix = Object.keys(ports).find((path) => url.startsWith(path));
    if (!prefix) return void outgoing.writeHead(404).end();
    const target = { host: '127.0.0.1', port: ports[prefix], path: url.slice(prefix.length - 1), ca, servername };
    const forwarded = request({ ...target, headers: incoming.headers }, (reply) => {
      reply.pipe(outgoing.writeHead(reply.statusCode ?? 502, reply.headers));
    });
    forwarded.on('error', () => outgoing.destroy()).end();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = /** @type {import('node:net').AddressInfo} */ (server.address());
  return { origin: `https://127.0.0.1:${port}`, close: () => server.close().closeAllConnections() };
}
