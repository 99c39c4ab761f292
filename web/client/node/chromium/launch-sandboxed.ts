// Chromium's process sandbox is what contains a job that exploits a browser bug. Playwright
// disables it unless told otherwise.

/**
 * What Chromium logs, or Playwright reports in its place, when the system offers neither user
 * namespaces nor a working setuid helper.
 */
const unavailable =
  /sandboxing failed|No usable sandbox|SUID sandbox helper|Failed to move to new namespace|FATAL:\S*(?:credentials|zygote_host_impl_linux)\.cc/;

export interface SandboxHost {
  readonly isRoot: boolean;
  /** The user has turned the sandbox off, and needs no warning. */
  readonly optedOut: boolean;
  warn(message: string): void;
}

/**
 * Launches browsers with the sandbox on. Where that is impossible it warns, once, and launches them
 * without.
 */
export function sandboxedLauncher(host: SandboxHost) {
  let enabled = !host.optedOut;
  const disable = (causeAndRemedy: string) => {
    if (enabled)
      host.warn(
        `lull: warning: Chromium's sandbox is off, so a browser bug could expose this machine to other peers. ${causeAndRemedy}, or set LULL_NO_SANDBOX=1 to accept the risk.`,
      );
    enabled = false;
  };
  return async <T>(launch: (chromiumSandbox: boolean) => Promise<T>): Promise<T> => {
    if (host.isRoot) disable('It does not work as root: run Lull as an ordinary user');
    if (!enabled) return launch(false);
    try {
      return await launch(true);
    } catch (error) {
      if (!unavailable.test(String(error))) throw error;
      disable(
        'This system does not permit it: enable unprivileged user namespaces or install the chromium-sandbox package',
      );
      return launch(false);
    }
  };
}

export const launchSandboxed = sandboxedLauncher({
  isRoot: process.platform === 'linux' && process.getuid?.() === 0,
  optedOut: process.env['LULL_NO_SANDBOX'] === '1',
  warn: console.error,
});
