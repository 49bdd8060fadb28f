const http = require('http');

const agent = new http.Agent({ keepAlive: true, maxSockets: 8, timeout: 4000 });

/**
 * Posts JSON under an idempotency key. Fails unless a whole receipt comes within 3 s; an error may have a `status`.
 * @type {(url: string, key: string, body: object) => Promise<{id: string}>}
 */
exports.post = (url, key, body) => new Promise((resolve, reject) => {
  const headers = { 'content-type': 'application/json', 'idempotency-key': key };
  const req = http.request(url, { method: 'POST', agent, headers }, async (res) => {
    clearTimeout(timer);
    let text = '';
    await new Promise((ended) => res.setEncoding('utf8').on('data', (chunk) => { text += chunk; }).on('end', ended));
    let answer;
    try { answer = JSON.parse(text); } catch { answer = null; }
    if (res.statusCode < 300 && answer?.id && answer.key === key) return resolve(answer);
    reject(Object.assign(new Error(`no receipt from ${url}, status ${res.statusCode}`), { status: res.statusCode }));
  });
  const fail = (error) => { clearTimeout(timer); req.destroy(); reject(error); };
  const timer = setTimeout(() => fail(new Error(`no answer from ${url}`)), 3000);
  req.on('error', fail).end(JSON.stringify(body));
});
