const { sql } = require('../lib/db');
const { serve } = require('../lib/serve');
const { drainOnStop } = require('./drain');
const { recordPayment } = require('./payments');
const { rate } = require('./rates');
const { reserve } = require('./reserve');

drainOnStop(serve({
  'PUT /bookings': async ({ id, body: { night, email } }) => {
    if (!/^[\w-]{1,64}$/.test(id) || !/^\d{4}-\d\d-\d\d$/.test(night) || !/^[\w.+-]+@[\w.-]+$/.test(email)) {
      return [400, { error: 'needs an id, a night and an email' }];
    }
    const cents = await rate(String(night));
    if (cents === undefined) return [404, { error: 'not on sale' }];
    return await reserve(id, String(night), String(email), cents) ? [202, { accepted: id }] : [409, { error: 'sold out' }];
  },
  'GET /bookings': async ({ id }) => {
    const [booking] = await sql('SELECT id, night, cents, state FROM bookings WHERE id = $1', id);
    return booking ? [200, booking] : [404, { error: 'no such booking' }];
  },
  'POST /webhooks': async ({ id, body }) => {
    if (id !== 'cards' || !body.charge || !body.booking || !Number.isInteger(body.cents)) return [400, { error: 'bad event' }];
    await recordPayment(body);
    return [200, { received: body.charge }];
  },
  'GET /payments': async () => [200, (await sql(`SELECT string_agg(booking, E'\\n') AS ids FROM payments`))[0].ids ?? ''],
  // One statement sees one snapshot, so both figures are 0 at any moment.
  'GET /audit': async () => [200, (await sql(`SELECT
    (SELECT sum(rooms - free) FROM nights) - (SELECT count(*) FROM bookings) AS rooms_off,
    (SELECT coalesce(sum(cents), 0) FROM payments) -
      (SELECT coalesce(sum(cents), 0) FROM bookings WHERE state IN ('paid', 'confirmed')) AS cents_off`))[0]],
}));
