// Dialogs that share a link, as text to copy and as a QR code.
import { useState, type ReactNode } from 'react';
import type { SavedNetwork } from '../../kernel/lib/identity/invite-link.ts';
import { CopyButton } from '../components/copy-button.tsx';
import { Dialog } from '../components/dialog.tsx';
import { Checkbox } from '../components/form-fields.tsx';
import { networkDisplayName } from '../formatting/network-names.ts';
import { useDeps } from '../shell/deps.ts';
import { LoopbackNotice } from './loopback-notice.tsx';
import { QrCode } from './qr-code.tsx';

/** An invite into `network`. */
export function InviteDialog({ network, onClose }: { network: SavedNetwork; onClose: () => void }) {
  const { profile } = useDeps();
  const [inUse, setInUse] = useState(false);
  return (
    <ShareDialog
      title={`Invite to ${networkDisplayName(network)}`}
      link={profile.linkOf(network, '/', { inUse })}
      copy="Copy invite link"
      onClose={onClose}
    >
      <ComputeRequestField on={inUse} onChange={setInUse} />
    </ShareDialog>
  );
}

/**
 * Shares a job's or an app's page. In a private network the link includes an invite, unless the
 * user unticks that.
 */
export function PageLinkDialog({
  what,
  id,
  name,
  onClose,
}: {
  what: 'job' | 'app';
  id: string;
  name: string;
  onClose: () => void;
}) {
  const { profile } = useDeps();
  const { network } = profile;
  const [withInvite, setWithInvite] = useState(true);
  const [inUse, setInUse] = useState(false);
  const path = `/${what}s/${id}`;
  const link =
    network === null || !withInvite
      ? location.origin + path
      : profile.linkOf(network, path, { inUse });
  return (
    <ShareDialog title={`Share “${name}”`} link={link} copy="Copy link" onClose={onClose}>
      {network === null ? null : (
        <>
          <Checkbox
            label={`Also let people into ${networkDisplayName(network)}`}
            hint={`Only members of that network can see the ${what}. Anyone with this link can join and invite others.`}
            on={withInvite}
            onChange={setWithInvite}
          />
          {withInvite ? <ComputeRequestField on={inUse} onChange={setInUse} /> : null}
        </>
      )}
    </ShareDialog>
  );
}

const ComputeRequestField = ({
  on,
  onChange,
}: {
  on: boolean;
  onChange: (on: boolean) => void;
}) => (
  <Checkbox
    label="Ask them to compute while they use their machines"
    hint="For a class, where everybody is at the keyboard. Each is asked, and may say no."
    on={on}
    onChange={onChange}
  />
);

/** Shows `link` as text and as a QR code; `children` are options that change it. */
export function ShareDialog({
  title,
  link,
  copy,
  onClose,
  children,
}: {
  title: string;
  link: string;
  copy: string;
  onClose: () => void;
  children?: ReactNode;
}) {
  return (
    <Dialog title={title} onClose={onClose}>
      <LoopbackNotice />
      <QrCode text={link} label="QR code of the link" />
      <code className="share-link">{link}</code>
      {children}
      <div className="actions">
        <button type="button" className="btn ghost" onClick={onClose}>
          Close
        </button>
        <CopyButton label={copy} text={link} small={false} />
      </div>
    </Dialog>
  );
}
