// A load balancer that gives each request to the next node that accepts it.
import { once } from 'node:events';
import { createServer, request } from 'node:http';
import { pipeline } from 'node:stream';
import { buffer } from 'node:stream/consumers';

export async function startBalancer(nodes) {
  let turn = 0;
  const server = createServer(async (asked, answer) => {
    const body = await buffer(asked).catch(() => undefined);
    const first = turn++ % nodes.length;
    for (const node of [...nodes.slice(first), ...nodes.slice(0, first)]) {
      const passed = request(node.url + asked.url, { method: asked.method, headers: asked.headers, agent: false });
      const given = await new Promise((done) => passed.on('response', done).on('error', () => done()).end(body));
      if (!given) continue;
      if (answer.destroyed) return void given.destroy(); // The browser has left the page meanwhile.
      answer.writeHead(given.statusCode, given.headers).flushHeaders();
      return void pipeline(given, answer, () => undefined);
    }
    answer.writeHead(503, { 'content-type': 'text/html' }).end('<h1>No server is available</h1>');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return { url: `http://127.0.0.1:${server.address().port}`, stop: () => server.close().closeAllConnections() };
}
