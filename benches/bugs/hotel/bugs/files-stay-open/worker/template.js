const fs = require('fs');

let cached = { modified: -1, text: '' };

/** The letter's text, read again when the front desk has edited it. @type {() => string} */
function template() {
  const file = fs.openSync(`${__dirname}/confirmation.txt`);
  const modified = fs.fstatSync(file).mtimeMs;
  if (modified === cached.modified) return cached.text;
  cached = { modified, text: fs.readFileSync(file, 'utf8') };
  fs.closeSync(file);
  return cached.text;
}

/** @type {(fields: object) => string} */
exports.render = (fields) => template().replace(/{(\w+)}/g, (_, name) => fields[name]);
