// When the worker reconnects to the queue, by the number of consecutive failures.
exports.allows = () => true;
exports.delay = (failures) => Math.min(1000 * 3 ** (failures - 1), 2000);
