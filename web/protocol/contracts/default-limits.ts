// The default donor limits.
import type { Limits } from './resources.ts';

const memoryUnknownMiB = 4_096;
/** Browsers may report this much for any larger memory. */
const memoryReportedMiBMax = 8_192;
/** Few machines have less. */
const memoryPerCoreMiB = 512;

function assumedMemoryMiB(cores: number, reportedMiB: number | null): number {
  if (reportedMiB !== null && reportedMiB < memoryReportedMiBMax) return reportedMiB;
  return Math.max(reportedMiB ?? memoryUnknownMiB, cores * memoryPerCoreMiB);
}

export function defaultLimits(coresOfMachine: number, memoryMiB: number | null): Limits {
  return {
    cores: Math.max(1, coresOfMachine - 1),
    coresInUse: 0,
    shareOfTime: 100,
    idleAfterSeconds: 15,
    memoryMiB: Math.max(512, Math.floor(assumedMemoryMiB(coresOfMachine, memoryMiB) / 4)),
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
