# For docs/tracing.md: an OTLP receiver that appends all that it gets to the file `exported`.
node -e '
const fs = require("node:fs");
require("node:http2").createServer((request, response) => {
  request.on("data", (bytes) => fs.appendFileSync("exported", bytes)).on("end", () => {
    response.setHeader("content-type", "application/grpc");
    response.addTrailers({ "grpc-status": "0" });
    response.end(Buffer.alloc(5));
  });
}).listen(4317, () => fs.writeFileSync("exported", ""));' &
retry test -e exported
