const { setTimeout: sleep } = require('timers/promises');
const { sql } = require('../lib/db');
const { post } = require('./client');
const { confirm } = require('./confirm');

/** @typedef {{id: string, night: string, email: string, cents: number}} Booking */
const BATCH = 32;

/** Asks for the money; a webhook tells the api when it has come. @type {(booking: Booking) => Promise<unknown>} */
const charge = ({ id, cents }) => post(`${process.env.CARDS_URL}/charges`, `charge-${id}`, { booking: id, cents });

/**
 * Moves bookings from one state to the next. One whose step fails is due again when its lease ends.
 * @type {(from: string, to: string, step: (booking: Booking) => Promise<unknown>) => Promise<never>}
 */
async function advance(from, to, step) {
  for (;;) {
    const done = [];
    try {
      const batch = await sql(`UPDATE bookings SET due = now() + interval '4 s' WHERE id = ANY (ARRAY(
        SELECT id FROM bookings WHERE state = $1 AND due <= now() ORDER BY due LIMIT $2 FOR UPDATE SKIP LOCKED))
        RETURNING id, night, email, cents`, from, BATCH);
      await Promise.all(batch.map((booking) => step(booking).then(
        () => done.push(booking.id), (error) => console.error(`booking ${booking.id} stays ${from}: ${error.message}`))));
      if (done.length) await sql('UPDATE bookings SET state = $1 WHERE id = ANY ($2) AND state = $3', to, done, from);
    } catch (error) {
      console.error(`database: ${error.message}`);
      await sleep(500);
    }
    if (done.length < BATCH) await sleep(150);
  }
}

process.on('SIGTERM', () => process.exit(0)); // every step is safe to repeat
advance('reserved', 'charging', charge);
advance('paid', 'confirmed', confirm);
