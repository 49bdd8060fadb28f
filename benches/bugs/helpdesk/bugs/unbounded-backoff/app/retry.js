// When the worker reconnects to the queue, by the number of consecutive failures.
exports.allows = () => true;
exports.delay = (failures) => 1000 * 3 ** (failures - 1);
