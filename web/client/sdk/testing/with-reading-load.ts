// A sandbox whose code reads its first shared file while it loads, as a model's does.
import type { Sandbox } from '../../../platform/ports.ts';
import { readBytesMax } from '../../../protocol/sandbox/frame-messages.ts';

export const withReadingLoad = (sandbox: Sandbox): Sandbox => ({
  ...sandbox,
  async open(job, host) {
    const { bytes } = job.shared![0]!;
    for (let from = 0; from < bytes; from += readBytesMax)
      await host.read!({ file: 0, from, end: Math.min(bytes, from + readBytesMax) });
    return sandbox.open(job, host);
  },
});
