// Dialogs that share a link, as text to copy and as a QR code.
import { useState, type ReactNode } from 'react';
import {
  plainLine,
  purposeCharsMax,
  senderCharsMax,
  type InviteOptions,
  type SavedNetwork,
} from '../../lib/identity/invite-link.ts';
import { CopyButton } from '../components/copy-button.tsx';
import { Dialog } from '../components/dialog.tsx';
import { Checkbox, Field } from '../components/form-fields.tsx';
import { networkDisplayName } from '../formatting/network-names.ts';
import { useDeps, useJobSummary } from '../shell/deps.ts';
import { useLoaded } from '../shell/use-loaded.ts';
import { recallInvite, rememberInvite } from './invite-memory.ts';
import { LoopbackNotice } from './loopback-notice.tsx';
import { QrCode } from './qr-code.tsx';
import { usePageLink } from './use-page-link.ts';

/** An invite into `network`. */
export function InviteDialog({ network, onClose }: { network: SavedNetwork; onClose: () => void }) {
  const { profile } = useDeps();
  const [options, setOptions] = useInviteOptions(network);
  return (
    <ShareDialog
      title={`Invite to ${networkDisplayName(network)}`}
      link={profile.linkOf(network, '/', options)}
      copy="Copy invite link"
      onClose={onClose}
    >
      <InvitationFields options={options} onChange={setOptions} />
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
  children,
}: {
  what: 'job' | 'app';
  id: string;
  name: string;
  onClose: () => void;
  children?: ReactNode;
}) {
  const { profile } = useDeps();
  const { network } = profile;
  const [withInvite, setWithInvite] = useState(true);
  const jobPurpose = useJobSummary(id)?.manifest.purpose?.text;
  const [options, setOptions] = useInviteOptions(network, jobPurpose);
  const path = `/${what}s/${id}`;
  const pageLink = usePageLink(path);
  const link = network === null || !withInvite ? pageLink : profile.linkOf(network, path, options);
  return (
    <ShareDialog title={`Share “${name}”`} link={link} copy="Copy link" onClose={onClose}>
      {children}
      {network === null ? null : (
        <>
          <Checkbox
            label={`Also let people into ${networkDisplayName(network)}`}
            hint={`Only members of that network can see the ${what}. Anyone with this link can join and invite others.`}
            on={withInvite}
            onChange={setWithInvite}
          />
          {withInvite ? <InvitationFields options={options} onChange={setOptions} /> : null}
        </>
      )}
    </ShareDialog>
  );
}

/** Starts from the last invitation to the network, with the purpose of the job that is shared. */
function useInviteOptions(network: SavedNetwork | null, jobPurpose?: string) {
  const { name } = useDeps();
  const [options, setOptions] = useState<InviteOptions>(() => {
    const last = network === null ? undefined : recallInvite(network.network);
    const purpose = jobPurpose ?? last?.purpose ?? network?.cause?.purpose ?? '';
    return {
      from: last?.from ?? name.own(network?.network),
      purpose: plainLine(purpose, purposeCharsMax),
      inUse: last?.inUse ?? false,
    };
  });
  const change = (next: InviteOptions) => {
    setOptions(next);
    if (network !== null) rememberInvite(network.network, next);
  };
  return [options, change] as const;
}

const InvitationFields = ({
  options,
  onChange,
}: {
  options: InviteOptions;
  onChange: (options: InviteOptions) => void;
}) => (
  <>
    <Field
      label="Your name"
      value={options.from}
      maxLength={senderCharsMax}
      onChange={({ target }) => onChange({ ...options, from: target.value })}
    />
    <Field
      label="What you need help with"
      value={options.purpose}
      maxLength={purposeCharsMax}
      onChange={({ target }) => onChange({ ...options, purpose: target.value })}
    />
    <Checkbox
      label="Ask them to compute while they use their machines"
      hint="For a class, where everybody is at the keyboard. Each is asked, and may say no."
      on={options.inUse}
      onChange={(inUse) => onChange({ ...options, inUse })}
    />
  </>
);

/** Shows `link` as text and as a QR code; `children` are options that change it. */
export function ShareDialog({
  title,
  link: ownLink,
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
  // The owner of a tunnel opens the site at localhost, which others cannot.
  const { value: tunnelOrigin } = useLoaded(useDeps().tunnelOrigin);
  const link = tunnelOrigin ? ownLink.replace(location.origin, tunnelOrigin) : ownLink;
  return (
    <Dialog title={title} onClose={onClose}>
      {tunnelOrigin ? null : <LoopbackNotice />}
      {children}
      <QrCode text={link} label="QR code of the link" />
      <code className="share-link">{link}</code>
      <div className="actions">
        <button type="button" className="btn ghost" onClick={onClose}>
          Close
        </button>
        <CopyButton label={copy} text={link} small={false} />
      </div>
    </Dialog>
  );
}
