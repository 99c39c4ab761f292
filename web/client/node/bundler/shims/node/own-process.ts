// `process` for the user's own files. With an empty environment, as packages get it, their code
// would silently compute with its defaults.
import process from './process.ts';
import { cannotRead } from './refusals.ts';

function refuse(name: string): never {
  throw new Error(cannotRead(name));
}

/** What the job itself has set can be read. */
const env = new Proxy(process.env as Record<PropertyKey, unknown>, {
  get: (set, name) =>
    name === 'NODE_ENV' ? 'production' : name in set ? set[name] : refuse('env'),
  has: (set, name) => name in set || refuse('env'),
  getOwnPropertyDescriptor: (set, name) =>
    Object.getOwnPropertyDescriptor(set, name) ?? refuse('env'),
  set: (set, name, value) => Reflect.set(set, name, String(value)),
  ownKeys: () => refuse('env'),
});

export default Object.defineProperty({ ...process, env }, 'argv', {
  enumerable: false,
  get: () => refuse('argv'),
});
