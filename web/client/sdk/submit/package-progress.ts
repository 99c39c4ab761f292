// Shows why a job waits for its Python packages: for the site's download, and then for its own.
import type { Transfer } from '../../../protocol/jobs/activity.ts';
import type { KernelHost } from '../host/kernel-host.ts';
import type { JobLifecycle } from '../jobs/job-lifecycle.ts';
import type { PackageSources } from '../runtimes/python-packages.ts';
import { shownAfterMs, Transfers } from '../storage/transfers.ts';

export function packageProgress(
  { clock }: Pick<KernelHost, 'clock'>,
  lifecycle: Pick<JobLifecycle, 'report'>,
): Required<Pick<PackageSources, 'track' | 'onWait'>> {
  let sum: Transfer | undefined;
  let message = '';
  let cancel: (() => void) | undefined;
  const show = () => {
    const isShown = message === '' && transfers.meter.elapsedMs >= shownAfterMs;
    lifecycle.report('preparation', message);
    lifecycle.report('download', isShown && sum ? { ...sum, what: 'packages' } : undefined);
  };
  const transfers: Transfers = new Transfers(clock, (latest) => {
    sum = latest;
    show();
  });
  return {
    track: transfers.track,
    onWait(names) {
      const explain = () => {
        message =
          names.length === 0
            ? ''
            : `Waiting for the site to download ${names.join(', ')} from its mirror.`;
        show();
      };
      cancel?.();
      if (names.length === 0 || message !== '') explain();
      else cancel = clock.after(shownAfterMs, explain);
    },
  };
}
