// Offers the lines that show a job's progress on another site.
import { CopyButton } from '../components/copy-button.tsx';
import { Dialog } from '../components/dialog.tsx';
import { networkDisplayName } from '../formatting/network-names.ts';
import { useDeps } from '../shell/deps.ts';
import { Notice } from '../shell/shell.tsx';
import { useLoaded } from '../shell/use-loaded.ts';
import { LoopbackNotice } from './loopback-notice.tsx';

const escaped = (text: string) => text.replaceAll(/[&<>"]/g, (sign) => `&#${sign.charCodeAt(0)};`);

/** The element's content is what a reader sees if the site cannot serve the script. */
const progressLines = (link: string, name: string): string =>
  `<lull-progress><a href="${escaped(link)}">${escaped(name)}</a> (progress unavailable)</lull-progress>
<script type="module" src="${new URL(link).origin}/progress.js"></script>`;

export function ProgressDialog({
  id,
  name,
  onClose,
}: {
  id: string;
  name: string;
  onClose: () => void;
}) {
  const { profile, tunnelOrigin: loadTunnelOrigin } = useDeps();
  const { network } = profile;
  const { value: tunnelOrigin } = useLoaded(loadTunnelOrigin);
  const path = `/jobs/${id}`;
  const link = network === null ? location.origin + path : profile.linkOf(network, path);
  const lines = progressLines(link.replace(location.origin, tunnelOrigin ?? location.origin), name);
  return (
    <Dialog title="Show the progress on your website" onClose={onClose}>
      <p>
        Paste these lines into your page’s HTML. Readers see the progress, and a button that leads
        here, where they can read the job and its results. Your page computes nothing.
      </p>
      {network === null ? null : (
        <Notice tone="coral">
          <b>These lines contain the key of {networkDisplayName(network)}.</b> Anyone who can read
          your page can join that network, read all its jobs and files, and invite others.
        </Notice>
      )}
      {tunnelOrigin ? (
        <Notice tone="dusk">If the tunnel’s address changes, paste the lines again.</Notice>
      ) : (
        <LoopbackNotice />
      )}
      <code className="share-link share-lines">{lines}</code>
      <div className="actions">
        <button type="button" className="btn ghost" onClick={onClose}>
          Close
        </button>
        <CopyButton
          label={network === null ? 'Copy lines' : 'Copy lines with the key'}
          text={lines}
          small={false}
        />
      </div>
    </Dialog>
  );
}
