// Keeps a second worker from taking jobs. The flags of a memcached item identify the holder.
const ask = require('./pool')('locks', 11211);

const EXPIRY_SECONDS = 0;
const holder = require('crypto').randomInt(1, 2 ** 31);
const isMine = async () => await ask('mg dispatcher f') === `HD f${holder}`;

exports.hold = async () => (await isMine()
  ? await ask(`touch dispatcher ${EXPIRY_SECONDS}`) === 'TOUCHED'
  : await ask(`add dispatcher ${holder} ${EXPIRY_SECONDS} 1\r\nx`) === 'STORED');

exports.release = async () => await isMine() && ask('delete dispatcher');
