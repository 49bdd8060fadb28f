// Runs `drain` on SIGTERM, and then exits.
module.exports = (drain) => process.on('SIGTERM', () => {
  setTimeout(() => process.exit(0), 1500);
  drain(() => process.exit(0));
});
