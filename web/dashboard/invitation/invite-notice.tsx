// Notices about an invite link that leads into no other network. The linked page stays visible.
import { damagedLinkMessage } from '../../lib/identity/private-link.ts';
import { useCommand, useDeps, useSnapshot } from '../shell/deps.ts';
import { Notice } from '../shell/shell.tsx';
import { startDonating } from '../shell/start-donating.ts';
import { AboutSite } from '../settings/about-site.tsx';
import { inUseLimits } from '../settings/in-use-limits.ts';
import { useInvite } from './use-invite.ts';

export function InviteNotice() {
  const { profile } = useDeps();
  const invite = useInvite();
  if (invite?.kind === 'wish') return <ComputeRequestNotice />;
  return invite?.kind === 'damaged' ? (
    <Notice tone="coral">
      {damagedLinkMessage}{' '}
      <button type="button" className="link" onClick={() => profile.invite.refuse()}>
        Dismiss
      </button>
    </Notice>
  ) : null;
}

/** Asks a member to compute while they use their machine, unless they already do. */
function ComputeRequestNotice() {
  const { lull, durable, profile } = useDeps();
  const resources = useSnapshot((snapshot) => snapshot.resources?.value);
  const { run, busy, error } = useCommand();
  if (resources === undefined || (resources.donating && resources.limits.coresInUse > 0))
    return null;
  const yes = async () => {
    await startDonating({ lull, durable }, inUseLimits(resources.limits));
    profile.invite.refuse();
  };
  return (
    <Notice tone="tide">
      The person who invited you asks: may this machine compute for the others, even while you use
      it? On one core while you use it, on more while nobody does, and on battery too. Stop it at
      any time on the Donate page. <AboutSite />
      <span className="actions leading notice-actions">
        <button type="button" className="btn small" disabled={busy} onClick={() => run(yes)}>
          Yes
        </button>
        <button type="button" className="btn ghost small" onClick={() => profile.invite.refuse()}>
          No
        </button>
      </span>
      {error === '' ? null : <span className="sm wrong">{error}</span>}
    </Notice>
  );
}
