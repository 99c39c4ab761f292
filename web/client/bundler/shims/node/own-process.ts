// Provides `process` to the user's own files. With an empty environment, as packages get it, their
// code would silently compute with its defaults. So each read gets Node's answer, or an error.
import process from './process.ts';
import { cannotRead, isSetMark } from './refusals.ts';

export interface Environment {
  /** The variables that the job may read. One that is not set has the value null. */
  readonly variables: readonly (readonly [name: string, value: string | null])[];
  /** Fragments of computed names. No variable that is set has one of them in `^NAME$`. */
  readonly unsetFragments: readonly string[];
  /** The flags that the program was not given, or null if it has no arguments at all. */
  readonly absentFlags: readonly string[] | null;
}

/** These properties describe the sandbox, and are the same on every donor. */
const description = {
  arch: 'javascript',
  argv0: '',
  execArgv: [],
  execPath: '',
  pid: 1,
  ppid: 0,
  title: 'browser',
};

function refuse(name: string): never {
  throw new Error(cannotRead(name));
}

/** In Node, an assignment to `process.env.TZ` changes the time zone. */
function setTimeZone(name: string): void {
  const timeZone = name.replace(/^:/, '').replace(/^(?:UTC|GMT)0$/, 'UTC');
  try {
    void new Intl.DateTimeFormat('en-US', { timeZone });
  } catch {
    throw new Error(`Jobs cannot set process.env.TZ to ${name}. Use a name such as Asia/Tokyo.`);
  }
  (Reflect.get(globalThis, Symbol.for('lull.setTimeZone')) as (zone: string) => void)(timeZone);
}

function ownEnv({ variables, unsetFragments }: Environment): object {
  const submitted = new Map(variables);
  const isKnown = (name: string) =>
    name in process.env ||
    submitted.has(name) ||
    unsetFragments.some((part) => `^${name}$`.includes(part));
  /**
   * Returns an object that has the variable if it is set. The job's own assignment takes
   * precedence.
   */
  function holderOf(key: string | symbol): object {
    const name = String(key);
    if (!isKnown(name)) refuse(`env.${name}`);
    const value = submitted.get(name) ?? null;
    return name in process.env || value === null ? process.env : { [name]: value };
  }
  return new Proxy(process.env, {
    get(_, name): unknown {
      if (name === isSetMark) return (variable: string) => (isKnown(variable) ? undefined : true);
      return name === 'NODE_ENV' ? 'production' : Reflect.get(holderOf(name), name);
    },
    has: (_, name) => name in holderOf(name),
    getOwnPropertyDescriptor: (_, name) => Object.getOwnPropertyDescriptor(holderOf(name), name),
    set(assigned, name, value) {
      if (name === 'TZ') setTimeZone(String(value));
      return Reflect.set(assigned, name, String(value));
    },
    deleteProperty(assigned, name) {
      submitted.set(String(name), null);
      return Reflect.deleteProperty(assigned, name);
    },
    ownKeys: () => refuse('env'),
  });
}

/**
 * Returns an `argv` that names no script, so no module takes itself for the main one. The arguments
 * are withheld.
 */
function argvWithout(absentFlags: readonly string[]): object {
  const answer = (result: unknown) => (flag: string) =>
    absentFlags.includes(flag) ? result : refuse('argv');
  const readable = {
    0: undefined,
    1: undefined,
    includes: answer(false),
    indexOf: answer(-1),
    *[Symbol.iterator]() {
      yield* [undefined, undefined];
      refuse('argv');
    },
  };
  return new Proxy([], {
    get: (_, key): unknown => (key in readable ? Reflect.get(readable, key) : refuse('argv')),
  });
}

export default function ownProcess(environment: Environment): object {
  const { absentFlags } = environment;
  const argv = absentFlags === null ? [] : argvWithout(absentFlags);
  return { ...process, ...description, env: ownEnv(environment), argv };
}
