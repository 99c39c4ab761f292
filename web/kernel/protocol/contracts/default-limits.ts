// The default donor limits.
import type { Limits } from './resources.ts';

const memoryUnknownMiB = 4_096;

export function defaultLimits(coresOfMachine: number, memoryMiB: number | null): Limits {
  return {
    cores: Math.max(1, coresOfMachine - 1),
    coresInUse: 0,
    shareOfTime: 100,
    idleAfterSeconds: 15,
    memoryMiB: Math.max(512, Math.floor((memoryMiB ?? memoryUnknownMiB) / 4)),
    storageMiB: 1_024,
    uploadMiBPerDay: 10_240,
    downloadMiBPerDay: 10_240,
    onBattery: false,
    onMetered: false,
    keepAwake: 'always',
    whenBusy: 'yield',
    schedule: [],
    jobs: 'all',
    follow: [],
    never: [],
  };
}
