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
  /** The user has turned the sandbox off. */
  readonly optedOut: boolean;
}

const thisHost: SandboxHost = {
  isRoot: process.platform === 'linux' && process.getuid?.() === 0,
  optedOut: process.env['LULL_NO_SANDBOX'] === '1',
};

/**
 * Launches a browser with the sandbox on. Where that is impossible, a browser that runs only the
 * user's own code starts without it.
 * @throws Error if the browser would run others' code without the sandbox
 */
export async function launchSandboxed<T>(
  launch: (chromiumSandbox: boolean) => Promise<T>,
  runsOthersCode: boolean,
  { isRoot, optedOut } = thisHost,
): Promise<T> {
  const withoutSandbox = (causeAndRemedy: string) => {
    if (!runsOthersCode) return launch(false);
    throw new Error(
      `Without Chromium's sandbox, a browser bug could expose this machine to other people's jobs. ${causeAndRemedy}, or set LULL_NO_SANDBOX=1 to accept the risk.`,
    );
  };
  if (optedOut) return launch(false);
  if (isRoot) return withoutSandbox('It does not work as root: run Lull as an ordinary user');
  return launch(true).catch((error: unknown) => {
    if (!unavailable.test(String(error))) throw error;
    return withoutSandbox(
      'This system does not permit it: enable unprivileged user namespaces or install the chromium-sandbox package',
    );
  });
}
