const http = require('http');

/** @typedef {{id: string, body: any, req: http.IncomingMessage, res: http.ServerResponse}} Call */
/** @typedef {(call: Call) => Promise<[number, object | string]>} Route */

/** @type {(req: http.IncomingMessage) => Promise<any>} The request's JSON object, or null if it is none. */
async function readBody(req) {
  let text = '';
  for await (const chunk of req.setEncoding('utf8')) if ((text += chunk).length > 65536) return null;
  try { return JSON.parse(text || '{}'); } catch { return null; }
}

/** Serves routes such as "GET /bookings" (also /bookings/ID). @type {(routes: Record<string, Route>) => http.Server} */
exports.serve = (routes) => {
  routes['GET /health'] = async () => [200, { ok: true }];
  const server = http.createServer(async (req, res) => {
    const [, name, id = ''] = req.url.split('/');
    let status, answer;
    try {
      const route = routes[`${req.method} /${name}`] ?? (async () => [404, { error: 'no such route' }]);
      const body = await readBody(req);
      [status, answer] = body ? await route({ id, body, req, res }) : [400, { error: 'bad JSON' }];
    } catch (error) {
      console.error(`${req.method} ${req.url}: ${error.message}`);
      [status, answer] = [503, { error: 'try again' }];
    }
    if (res.headersSent) return;
    res.statusCode = status;
    res.setHeader('content-type', typeof answer === 'string' ? 'text/plain' : 'application/json');
    res.end(typeof answer === 'string' ? answer : JSON.stringify(answer));
  });
  process.on('SIGTERM', () => {
    server.close(() => process.exit(0));
    server.closeIdleConnections();
    setTimeout(() => process.exit(0), 1000);
  });
  return server.setTimeout(9500).listen(8000);
};
