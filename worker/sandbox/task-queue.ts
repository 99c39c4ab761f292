// Calls back from a task of its own, when all promise chains have ended. It uses a MessageChannel,
// because browsers throttle timers, and calls no built-in that untrusted code could have replaced.
const { port1, port2 } = new MessageChannel();
const wake = port2.postMessage.bind(port2);
const callbacks = Object.create(null) as Record<number, () => void>;
let head = 0;
let tail = 0;

port1.addEventListener('message', () => {
  const callback = callbacks[head]!;
  delete callbacks[head++];
  callback();
});
port1.start();

export function queueTask(callback: () => void): void {
  callbacks[tail++] = callback;
  wake(null);
}
