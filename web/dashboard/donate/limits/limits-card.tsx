// The donor's limits. Each change is sent at once, and the kernel stores it.
import type { ResourceState } from '../../../protocol/contracts/resources.ts';
import { usableCores, workersPerTabMax } from '../../../protocol/contracts/usable-cores.ts';
import { Notice } from '../../shell/shell.tsx';
import { bytes, plural, formatWholeSeconds } from '../../../data/text/format.ts';
import { Checkbox } from '../../components/form-fields.tsx';
import { RelayOnlyField } from './relay-only-field.tsx';
import { ScheduleField } from './schedule-field.tsx';
import { IdleDetectionField } from './idle-detection-field.tsx';
import { KeepAwakeField } from './keep-awake-field.tsx';
import { Slider } from './slider.tsx';
import { useEditedLimits } from '../../shell/use-edited-limits.ts';
import { WasmField } from './wasm-field.tsx';

const mebibyte = 2 ** 20;
const storageSteps = [128, 256, 512, 1024, 2048, 5120, 10_240, 20_480];
const memorySteps = [128, 256, 512, 1024, 2048, 4096, 8192, 16_384, 32_768];
const trafficSteps = [64, 128, 256, 512, 1024, 2048, 5120, 10_240, 51_200, 102_400];
const waitSteps = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600];
const shareSteps = [10, 25, 50, 75, 100];

export function LimitsCard({ resources }: { resources: ResourceState }) {
  const { coresOfMachine, today } = resources;
  const { limits, change, error } = useEditedLimits(resources.limits);
  const stepped = (
    label: string,
    usual: readonly number[],
    value: number,
    format: (step: number) => string,
    send: (step: number) => void,
  ) => {
    // A script may have set a value between the usual steps.
    const steps = [...new Set([...usual, value])].toSorted((a, b) => a - b);
    return (
      <Slider
        label={label}
        value={steps.indexOf(value)}
        min={0}
        max={steps.length - 1}
        format={(i) => format(steps[i]!)}
        onChange={(i) => send(steps[i]!)}
      />
    );
  };
  const coresMax = Math.min(coresOfMachine, workersPerTabMax);
  const formatCores = (cores: number) => {
    const usable = usableCores({ ...limits, cores }, coresOfMachine);
    const cause =
      usable < cores
        ? ': the memory limit allows no more'
        : usable === workersPerTabMax
          ? ': the most for one browser'
          : '';
    return `${usable} of ${coresOfMachine}${cause}`;
  };
  const size = (mebibytes: number) => bytes(mebibytes * mebibyte);
  // The day's traffic is rounded down to whole mebibytes.
  const used = (mebibytes: number) => (mebibytes === 0 ? `under ${size(1)}` : size(mebibytes));
  return (
    <section className="card limits" aria-label="Limits">
      <Slider
        label="Maximum cores"
        value={Math.min(limits.cores, coresMax)}
        min={1}
        max={coresMax}
        format={formatCores}
        onChange={(cores) => change({ cores })}
      />
      {stepped(
        'Wait after I leave',
        waitSteps,
        limits.idleAfterSeconds,
        (seconds) => formatWholeSeconds(seconds * 1000),
        (idleAfterSeconds) => change({ idleAfterSeconds }),
      )}
      {stepped('Maximum storage', storageSteps, limits.storageMiB, size, (storageMiB) =>
        change({ storageMiB }),
      )}
      <div className="limits-always">
        <Checkbox
          label="Even while I use this machine"
          on={limits.whenBusy === 'ignore'}
          onChange={(on) => change({ whenBusy: on ? 'ignore' : 'yield' })}
        />
        <span className="sm mute">
          {limits.whenBusy === 'ignore'
            ? 'Nothing stops when you touch the machine or other programs need it, so it may become slow.'
            : limits.coresInUse === 0
              ? 'Without this, everything stops when you touch this page or other programs need the machine.'
              : `Without this, ${plural(limits.coresInUse, 'core')} may keep running when you touch this page.`}
        </span>
      </div>
      {limits.whenBusy === 'yield' && (
        <p>
          <IdleDetectionField />
        </p>
      )}
      <KeepAwakeField />
      <WasmField />
      <RelayOnlyField />
      <details className="more-limits">
        <summary>More limits</summary>
        <div className="limits-grid">
          <Slider
            label="Cores while in use"
            value={Math.min(limits.coresInUse, coresMax)}
            min={0}
            max={coresMax}
            format={(value) =>
              limits.whenBusy === 'ignore'
                ? 'overridden above'
                : value === 0
                  ? 'none: everything stops'
                  : formatCores(value)
            }
            onChange={(coresInUse) => change({ coresInUse })}
          />
          {stepped(
            'Share of the time',
            shareSteps,
            limits.shareOfTime,
            (share) => (share === 100 ? 'all of it' : `${share} %: rests in between, stays cooler`),
            (shareOfTime) => change({ shareOfTime }),
          )}
          {stepped('Maximum memory', memorySteps, limits.memoryMiB, size, (memoryMiB) =>
            change({ memoryMiB }),
          )}
          {stepped(
            'Upload per day',
            trafficSteps,
            limits.uploadMiBPerDay,
            (step) => `${size(step)}, ${used(today.uploadMiB)} sent today`,
            (uploadMiBPerDay) => change({ uploadMiBPerDay }),
          )}
          {stepped(
            'Download per day',
            trafficSteps,
            limits.downloadMiBPerDay,
            (step) => `${size(step)}, ${used(today.downloadMiB)} fetched today`,
            (downloadMiBPerDay) => change({ downloadMiBPerDay }),
          )}
          <p className="mute sm">
            Each network has its own limits. At a daily limit, this tab stops working and moving
            data for others, and hands over its apps. It still exchanges small messages, such as its
            group's records of jobs. Your own jobs and downloads count too, but are never blocked.
          </p>
          <div className="ticks">
            <Checkbox
              label="Also on battery"
              on={limits.onBattery}
              onChange={(onBattery) => change({ onBattery })}
            />
            <Checkbox
              label="Also on a metered connection"
              on={limits.onMetered}
              onChange={(onMetered) => change({ onMetered })}
            />
          </div>
          <ScheduleField schedule={limits.schedule} onChange={(schedule) => change({ schedule })} />
        </div>
      </details>
      {error === '' ? null : <Notice tone="coral">{error}</Notice>}
    </section>
  );
}
