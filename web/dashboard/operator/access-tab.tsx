// The console's Access tab: who may submit jobs and host apps.
import { useId, useState } from 'react';
import { identityId } from '../../lib/ids.ts';
import { nameOf } from '../../lib/identity/generated-names.ts';
import {
  contactCharsMax,
  rights,
  rightLabels,
  type AccessList,
  type Right,
} from '../../protocol/operator/access-list.ts';
import { accessListKind } from '../../protocol/operator/signed-lists.ts';
import { withoutId } from '../moderation/id-lists.ts';
import { ConfirmRow } from '../components/confirm-button.tsx';
import { ConfirmDialog } from '../components/confirm-dialog.tsx';
import {
  AddForm,
  Field,
  pastedId,
  ErrorMessage,
  type FormValues,
} from '../components/form-fields.tsx';
import { PeerName, ActionRow } from '../components/widgets.tsx';
import { useCommand, useSnapshot } from '../shell/deps.ts';
import type { OperatorSession } from '../sources/operator-session.ts';

interface Props {
  readonly list: AccessList;
  readonly change: (change: (list: AccessList) => Partial<AccessList>) => Promise<void>;
}

export function AccessTab({
  session,
  access,
}: {
  session: OperatorSession;
  access: AccessList | null;
}) {
  const props: Props = {
    list: access ?? accessListKind.empty,
    change: (change) => session.change(accessListKind, change),
  };
  return (
    <>
      <Rules {...props} />
      <Credentials {...props} />
    </>
  );
}

function Rules({ list, change }: Props) {
  const { run, busy, error } = useCommand();
  const [pendingRight, setPendingRight] = useState<Right>();
  const [contact, setContact] = useState(list.contact);
  const close = () => setPendingRight(undefined);
  const open = (right: Right) =>
    change(({ restricted }) => ({ restricted: withoutId(restricted, right) }));
  const restrict = (right: Right) =>
    change(({ restricted }) => ({
      restricted: [...withoutId(restricted, right), right],
      contact: contact.trim(),
    }));
  return (
    <section className="card stack" aria-label="Rules">
      <h2>Who may use this site</h2>
      <ul className="file-list">
        {rights.map((right) => {
          const isOpen = !list.restricted.includes(right);
          return (
            <ActionRow
              key={right}
              action={isOpen ? 'Restrict' : 'Open to all'}
              disabled={busy}
              onClick={() => (isOpen ? setPendingRight(right) : run(() => open(right)))}
            >
              <b>{isOpen ? 'Anybody' : 'Only people with a credential'}</b> may {rightLabels[right]}
              .
            </ActionRow>
          );
        })}
      </ul>
      <ErrorMessage>{error}</ErrorMessage>
      <p className="hint">Anybody may donate. Who may call an app is up to its owner.</p>
      {pendingRight === undefined ? null : (
        <ConfirmDialog
          title={`Require a credential to ${rightLabels[pendingRight]}?`}
          action="Require credential"
          yes={() => restrict(pendingRight).then(close)}
          onNo={close}
        >
          <p>
            Existing {pendingRight === 'host' ? 'apps' : 'jobs'} of people without one are
            suspended, this browser’s own too. Nothing is deleted: they resume once you grant a
            credential or open the site again.
          </p>
          <Field
            label="How to get a credential"
            hint="People read this when they are refused."
            placeholder="Send it to …"
            maxLength={contactCharsMax}
            value={contact}
            onChange={({ target }) => setContact(target.value)}
          />
        </ConfirmDialog>
      )}
    </section>
  );
}

const formatRights = (may: readonly Right[]) =>
  may.map((right) => rightLabels[right]).join(' and ');
const choices: readonly Right[][] = [[...rights], ...rights.map((right) => [right])];

function Credentials({ list, change }: Props) {
  const id = useId();
  const members = useSnapshot((snapshot) => snapshot.group?.members);
  const others = ({ credentials }: AccessList, identity: string) =>
    credentials.filter((credential) => credential.identity !== identity);
  const grant = (entered: FormValues) => {
    const identity = identityId(pastedId(entered('key'), 'A public key'));
    return change((before) => ({
      credentials: [
        ...others(before, identity),
        { identity, may: choices[Number(entered('may'))]! },
      ],
    }));
  };
  return (
    <section className="card stack" aria-label="Credentials">
      <h2>Credentials</h2>
      {list.credentials.length === 0 ? (
        <p className="mute">
          No credentials yet. People find their public key in Settings, and in the error when they
          are refused.
        </p>
      ) : (
        <ul className="file-list">
          {list.credentials.map(({ identity, may }) => (
            <ConfirmRow
              key={identity}
              verb="Revoke"
              name={nameOf(identity)}
              question={`Revoke the credential of ${nameOf(identity)}?`}
              consequence="The jobs and apps that needed it are suspended. Their data is kept."
              action="Revoke credential"
              yes={() => change((before) => ({ credentials: others(before, identity) }))}
            >
              <PeerName identity={identity} />{' '}
              <span className="mute sm">may {formatRights(may)}</span>
            </ConfirmRow>
          ))}
        </ul>
      )}
      <AddForm action="Grant credential" add={grant}>
        <Field
          label="Public key"
          name="key"
          required
          list={`${id}-here`}
          placeholder="paste it, or pick somebody here"
        />
        <datalist id={`${id}-here`}>
          {[...new Set(members?.map(({ identity }) => identity))].map((identity) => (
            <option key={identity} value={identity}>
              {nameOf(identity)}
            </option>
          ))}
        </datalist>
        <div className="field">
          <label htmlFor={id}>Permissions</label>
          <select id={id} name="may">
            {choices.map((may, at) => (
              <option key={may.join()} value={at}>
                {may.join(' and ')}
              </option>
            ))}
          </select>
        </div>
      </AddForm>
    </section>
  );
}
