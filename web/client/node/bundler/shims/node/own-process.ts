// `process` for the user's own files. With an empty environment, as packages get it, their code
// would silently compute with its defaults.
import process from './process.ts';
import { cannotRead } from './refusals.ts';

export interface UnsetVariables {
  readonly names: readonly string[];
  /** For computed names: no variable that is set has one of these in `^NAME$`. */
  readonly fragments: readonly string[];
}

function refuse(name: string): never {
  throw new Error(cannotRead(name));
}

/** The job can read what it has set itself, and the variables that are `unset` for its submitter. */
export default function ownProcess(unset: UnsetVariables): typeof process {
  const isUnset = (name: string) =>
    unset.names.includes(name) || unset.fragments.some((part) => `^${name}$`.includes(part));
  const known = (set: object, name: string | symbol) =>
    name in set || isUnset(String(name)) ? set : refuse(`env.${String(name)}`);
  const env = new Proxy(process.env, {
    get: (set, name): unknown =>
      name === 'NODE_ENV' ? 'production' : Reflect.get(known(set, name), name),
    has: (set, name) => name in known(set, name),
    getOwnPropertyDescriptor: (set, name) =>
      Object.getOwnPropertyDescriptor(known(set, name), name),
    set(set, name, value) {
      // Node would change its time zone.
      if (name === 'TZ' && !/^(?:Etc\/)?(?:UTC|GMT)0?$/.test(String(value)))
        throw new Error('Jobs cannot set process.env.TZ. Pass a timeZone to Intl.DateTimeFormat.');
      return Reflect.set(set, name, String(value));
    },
    ownKeys: () => refuse('env'),
  });
  return Object.defineProperty({ ...process, env }, 'argv', {
    enumerable: false,
    get: () => refuse('argv'),
  });
}
