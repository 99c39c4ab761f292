// Evaluates the condition of a wheel's dependency (PEP 508) for the donors' Python, such as
// `(os_name == "nt" or python_version < "3.11") and extra == "test"`.

/** `python` is a version such as '3.14.2'. @throws SyntaxError */
export function markerHolds(marker: string, python: string): boolean {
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
  /** Other variables, such as `extra`, are empty. Old wheels write `os.name` for `os_name`. */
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
  if (operator === '!=') return !compare(left, '==', right);
  const [a, b] = [versionOf(left), versionOf(right)];
  if (!a || !b || operator === '===') return operator.includes('=') && left === right;
  const orderOfFirst = (length: number) =>
    Array.from({ length }, (_, i) => (a.release[i] ?? 0) - (b.release[i] ?? 0)).find(Boolean) ?? 0;
  if (right.endsWith('.*')) return operator === '==' && orderOfFirst(b.release.length) === 0;
  const order = orderOfFirst(Math.max(a.release.length, b.release.length)) || a.phase - b.phase;
  if (operator === '~=') return order >= 0 && orderOfFirst(b.release.length - 1) === 0;
  return operator.includes(order < 0 ? '<' : order > 0 ? '>' : '=');
}

/** Donors run a final release, so pre-releases (-1) and post-releases (1) need no finer order. */
function versionOf(text: string): { release: number[]; phase: number } | undefined {
  const [, release, suffix] = /^(\d+(?:\.\d+)*)(?:\.\*|\.?(a|b|rc|dev|post)\d*)?$/.exec(text) ?? [];
  if (release === undefined) return undefined;
  return {
    release: release.split('.').map(Number),
    phase: suffix === 'post' ? 1 : suffix ? -1 : 0,
  };
}
