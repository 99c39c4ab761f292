import type { Machine } from '../../platform/ports.ts';

/** The cores and memory that the browser reports. */
export function machineSize(): Pick<Machine, 'cores' | 'memoryMiB'> {
  const memoryGiB = 'deviceMemory' in navigator ? navigator.deviceMemory : undefined;
  return {
    cores: Math.max(1, navigator.hardwareConcurrency || 1),
    memoryMiB: typeof memoryGiB === 'number' ? memoryGiB * 1024 : null,
  };
}
