// What a repeated argument and a further function cost a pool. sent_once_work.py has the work, and
// asks for the donor's WebRTC traffic with an empty line.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { donate, Profile } from '../harness/profile.ts';
import { trackWebRtcBytes, webRtcBytes } from '../harness/webrtc-bytes.ts';

export async function sentOnce(site: string): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'lull-bench-'));
  const donor = await Profile.open();
  try {
    for (const blank of donor.context.pages()) await trackWebRtcBytes(blank);
    const page = await donor.tab(site);
    await donate(page);
    const python = spawn('python3', ['e2e/bench/sent_once_work.py'], {
      env: { ...process.env, LULL_URL: site, XDG_CONFIG_HOME: folder, PYTHONPATH: 'web/python' },
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    const exited = once(python, 'exit');
    for await (const line of createInterface(python.stdout))
      if (line === '') python.stdin.write(`${await webRtcBytes(page)}\n`);
      else console.log(line);
    if ((await exited)[0] !== 0) process.exitCode = 1;
  } finally {
    await donor.close();
    await rm(folder, { recursive: true });
  }
}
