// npm and npx pass SIGTERM only to the shell that runs their command, and dash exits without passing
// it on. A server would outlive them, and keep its port and its store.

const pollEveryMs = 200;
/** Other scripts may leave Lull running on purpose, and their children inherit npm's variables. */
const foregroundScript = /^(node web\/terminal\/lull\.mjs|['"]?lull['"]?)( [^&]*)?$/;

/** Calls `onEnded` when the shell has ended in which npm runs this command, if there is one. */
export function watchNpmShell(onEnded: () => void): void {
  if (!foregroundScript.test(process.env['npm_lifecycle_script'] ?? '')) return;
  const shell = process.ppid;
  const timer = setInterval(() => process.ppid !== shell && onEnded(), pollEveryMs).unref();
  // A hangup ends the shell too, but a command under nohup continues.
  process.once('SIGHUP', () => clearInterval(timer));
}
