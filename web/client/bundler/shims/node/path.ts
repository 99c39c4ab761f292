// Implements `node:path` as it behaves on Linux.
import posix from 'path-unified/posix';

export default Object.assign(posix, { posix });
