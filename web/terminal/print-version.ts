// Answers `lull --version` without loading any command, because the Python client asks before it
// starts one. It is built to dist/terminal/print-version.js, and started by lull.mjs.
import { version } from '../client/node/version.ts';

console.log(version);
