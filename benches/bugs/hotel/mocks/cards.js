// A card processor: it announces each charge by webhook until that is acknowledged, with a new delivery id each time.
const http = require('http');
const { randomUUID } = require('crypto');
const { json } = require('stream/consumers');
const { setTimeout: sleep } = require('timers/promises');
const { provide, sql } = require('./provider');

const agent = new http.Agent({ keepAlive: true, timeout: 4000 });

/** True if the event was acknowledged. @type {(item: {id: number, booking: string, cents: number}) => Promise<boolean>} */
const announce = ({ id, booking, cents }) => new Promise((resolve) => {
  const event = { delivery: randomUUID(), charge: `charges-${id}`, booking, cents };
  const req = http.request(process.env.WEBHOOK_URL, { method: 'POST', agent, headers: { 'content-type': 'application/json' } },
    async (res) => finish((await json(res).catch(() => null))?.received === event.charge));
  const finish = (acknowledged) => { clearTimeout(timer); resolve(acknowledged); };
  const timer = setTimeout(() => { req.destroy(); finish(false); }, 3000);
  req.on('error', () => finish(false)).end(JSON.stringify(event));
});

provide('charges');
(async () => {
  for (;;) {
    const items = await sql('SELECT id, booking, cents FROM items WHERE announced IS NULL ORDER BY id LIMIT 32');
    const answers = await Promise.all(items.map(announce));
    const done = items.filter((_, n) => answers[n]).map((item) => item.id);
    if (done.length) await sql(`UPDATE items SET announced = 1 WHERE id IN (${done})`);
    if (done.length < 32) await sleep(done.length < items.length ? 1000 : 100);
  }
})();
