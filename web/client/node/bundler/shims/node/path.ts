// `node:path`, as on Linux.
import { posix, win32 } from 'path-unified';

export default Object.assign(posix, { posix, win32: Object.assign(win32, { posix, win32 }) });
