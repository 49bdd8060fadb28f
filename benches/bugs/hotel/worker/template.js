const fs = require('fs');

let cached = { modified: -1, text: '' };

/** The letter's text, read again when the front desk has edited it. @type {() => string} */
function template() {
  const file = fs.openSync(`${__dirname}/confirmation.txt`);
  try {
    const modified = fs.fstatSync(file).mtimeMs;
    if (modified !== cached.modified) cached = { modified, text: fs.readFileSync(file, 'utf8') };
    return cached.text;
  } finally {
    fs.closeSync(file);
  }
}

/** @type {(fields: object) => string} */
exports.render = (fields) => template().replace(/{(\w+)}/g, (_, name) => fields[name]);
