const http = require('http');
const { json } = require('stream/consumers');

const agent = new http.Agent({ keepAlive: true, maxSockets: 8, timeout: 4000 });

/**
 * Posts JSON under an idempotency key. Fails unless a whole receipt comes within 3 s; an error may have a `status`.
 * @type {(url: string, key: string, body: object) => Promise<{id: string}>}
 */
exports.post = (url, key, body) => new Promise((resolve, reject) => {
  const headers = { 'content-type': 'application/json', 'idempotency-key': key };
  const req = http.request(url, { method: 'POST', agent, headers }, async (res) => {
    const answer = await json(res).catch(() => null);
    clearTimeout(timer);
    if (res.statusCode < 300 && answer?.id && answer.key === key) return resolve(answer);
    reject(Object.assign(new Error(`no receipt from ${url}, status ${res.statusCode}`), { status: res.statusCode }));
  });
  const fail = (error) => { clearTimeout(timer); req.destroy(); reject(error); };
  const timer = setTimeout(() => fail(new Error(`no answer from ${url}`)), 3000);
  req.on('error', fail).end(JSON.stringify(body));
});
