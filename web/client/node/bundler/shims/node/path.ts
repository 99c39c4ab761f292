// `node:path`, as on Linux.
import posix from 'path-unified/posix';

export default Object.assign(posix, { posix });
