// The console's Code tab: approved code, and the minimum versions of apps.
import { useId } from 'react';
import {
  noteCharsMax,
  withApproval,
  withMinimumVersion,
  withoutApproval,
  type CodePolicy,
} from '../../protocol/operator/code-policy.ts';
import { codePolicyKind } from '../../protocol/operator/signed-lists.ts';
import { useApps } from '../apps/use-apps.ts';
import { ConfirmRow } from '../components/confirm-button.tsx';
import {
  AddForm,
  Field,
  pastedId,
  ErrorMessage,
  type FormValues,
} from '../components/form-fields.tsx';
import { ActionRow } from '../components/widgets.tsx';
import { useCommand, useDeps } from '../shell/deps.ts';
import type { OperatorSession } from '../sources/operator-session.ts';

interface Props {
  readonly policy: CodePolicy;
  readonly change: (change: (policy: CodePolicy) => Partial<CodePolicy>) => Promise<void>;
}

const abbreviated = (hash: string) => hash.slice(0, 12);

export function PolicyTab({
  session,
  policy,
}: {
  session: OperatorSession;
  policy: CodePolicy | null;
}) {
  const props: Props = {
    policy: policy ?? codePolicyKind.empty,
    change: (change) => session.change(codePolicyKind, change),
  };
  return (
    <>
      <Approvals {...props} />
      <MinimumVersions {...props} />
    </>
  );
}

function Approvals({ policy, change }: Props) {
  const approve = (entered: FormValues) => {
    // A pasted refusal contains the user's key before the hash.
    const hash = pastedId(entered('hash').replace(/.*its hash is/s, ''), 'A hash');
    return change((before) => withApproval(before, hash, entered('note')));
  };
  return (
    <section className="card stack" aria-label="Approved code">
      <h2>Approved code</h2>
      <p className="mute">
        Where access is restricted, anybody may still submit or host this JavaScript. Refusals name
        the hash.
      </p>
      {policy.approved.length === 0 ? null : (
        <ul className="file-list">
          {policy.approved.map(({ hash, note }) => (
            <ConfirmRow
              key={hash}
              verb="Withdraw"
              name={note || abbreviated(hash)}
              question={`Withdraw the approval of ${note || abbreviated(hash)}?`}
              consequence="Where access is restricted, this code needs a credential again. To approve it anew, you need the code or its hash."
              action="Withdraw approval"
              yes={() => change((before) => withoutApproval(before, hash))}
            >
              <code title={hash}>{abbreviated(hash)}</code> <span className="mute sm">{note}</span>
            </ConfirmRow>
          ))}
        </ul>
      )}
      <AddForm action="Approve" add={approve}>
        <Field label="Code hash" name="hash" required />
        <Field
          label="Note"
          name="note"
          maxLength={noteCharsMax}
          placeholder="everybody can read it"
        />
      </AddForm>
    </section>
  );
}

function MinimumVersions({ policy, change }: Props) {
  const listId = useId();
  const apps = useApps(useDeps().lull);
  const { run, busy, error } = useCommand();
  const set = (app: string, version: number) =>
    change((before) => withMinimumVersion(before, app, version));
  return (
    <section className="card stack" aria-label="Forced upgrades">
      <h2>Forced upgrades</h2>
      <p className="mute">
        An app below its minimum version keeps its state, but rejects calls until its owner upgrades
        it.
      </p>
      {policy.minimumVersions.length === 0 ? null : (
        <ul className="file-list">
          {policy.minimumVersions.map(({ app, version }) => {
            const info = apps.find(({ id }) => id === app);
            const name = info?.name ?? abbreviated(app);
            return (
              <ActionRow
                key={app}
                action="Clear"
                name={`requirement for ${name}`}
                disabled={busy}
                onClick={() => run(() => set(app, 1))}
              >
                <b title={app}>{name}</b>{' '}
                <span className="mute sm">
                  needs version {version}
                  {info && `, has ${info.version}`}
                </span>
              </ActionRow>
            );
          })}
        </ul>
      )}
      <ErrorMessage>{error}</ErrorMessage>
      <AddForm
        action="Require"
        add={(entered) => set(pastedId(entered('app'), 'An app’s id'), Number(entered('version')))}
      >
        <Field
          label="App"
          name="app"
          required
          list={listId}
          placeholder="paste its link, or pick one here"
        />
        <datalist id={listId}>
          {apps.map(({ id, name, version }) => (
            <option key={id} value={id}>
              {name}, version {version}
            </option>
          ))}
        </datalist>
        <Field
          label="Minimum version"
          name="version"
          required
          inputMode="numeric"
          pattern="[1-9][0-9]{0,8}"
        />
      </AddForm>
    </section>
  );
}
