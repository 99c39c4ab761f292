// Evaluates the condition of a wheel's dependency (PEP 508) for the donors' Python, such as
// `(os_name == "nt" or python_version < "3.11") and extra == "test"`.
import { clausesOf, isVersion, satisfies } from './python-version.ts';

/** `python` is a version such as '3.14.2', and `extra` a normalised name. @throws SyntaxError */
export function markerHolds(marker: string, python: string, extra = ''): boolean {
  const environment: Readonly<Record<string, string>> = {
    python_version: python.split('.', 2).join('.'),
    python_full_version: python,
    implementation_version: python,
    implementation_name: 'cpython',
    platform_python_implementation: 'CPython',
    sys_platform: 'emscripten',
    platform_system: 'Emscripten',
    platform_machine: 'wasm32',
    os_name: 'posix',
    extra,
  };
  const tokens: string[] = marker.match(/"[^"]*"|'[^']*'|[\w.]+|[<>=!~]+|\S/g) ?? [];
  const accept = (token: string) => tokens[0] === token && tokens.shift() !== undefined;
  const expect = (form: RegExp): string => {
    const token = tokens.shift() ?? '';
    if (!form.test(token)) throw new SyntaxError(`Invalid marker: ${marker.trim()}`);
    return token;
  };

  function disjunction(): boolean {
    let holds = conjunction();
    while (accept('or')) holds = conjunction() || holds;
    return holds;
  }
  function conjunction(): boolean {
    let holds = condition();
    while (accept('and')) holds = condition() && holds;
    return holds;
  }
  function condition(): boolean {
    if (!accept('(')) {
      const left = value();
      return accept('not') !== compare(left, expect(/^(?:in|[<>]=?|[!~]=|===?)$/), value());
    }
    const holds = disjunction();
    expect(/^\)$/);
    return holds;
  }
  /** Other variables, such as `platform_release`, are empty. Old wheels write `os.name` for `os_name`. */
  function value(): string {
    const token = expect(/^["'a-z]./);
    return /^["']/.test(token) ? token.slice(1, -1) : (environment[token.replace('.', '_')] ?? '');
  }

  const holds = disjunction();
  expect(/^$/);
  return holds;
}

function compare(left: string, operator: string, right: string): boolean {
  if (operator === 'in') return right.includes(left);
  if (isVersion(left) && clausesOf(operator + right)) return satisfies(left, operator + right);
  return operator === '!=' ? left !== right : operator.includes('=') && left === right;
}
