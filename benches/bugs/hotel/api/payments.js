const { sql } = require('../lib/db');

/**
 * Books a settled charge and ignores repeats. The event may overtake the worker's own note of the charge.
 * @type {(event: {delivery: string, charge: string, booking: string, cents: number}) => Promise<unknown>}
 */
exports.recordPayment = (event) => sql(`
  WITH new AS (INSERT INTO payments VALUES ($1, $2, $3) ON CONFLICT DO NOTHING RETURNING booking)
  UPDATE bookings SET state = 'paid', due = now()
  WHERE id IN (SELECT booking FROM new) AND state IN ('reserved', 'charging')`, event.charge, event.booking, event.cents);
