// Validates the xAPI statements passed as arguments. Prints one line per error, and nothing if all are valid.
const { default: validate } = require("xapi-validation");

for (const statement of process.argv.slice(2)) {
  for (const { path, data } of validate(JSON.parse(statement))) {
    console.log(`${path.join(".")}: ${JSON.stringify(data)}`);
  }
}
