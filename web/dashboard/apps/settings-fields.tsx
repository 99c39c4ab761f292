// Form fields for the settings that an owner chooses when hosting an app, and may change later.
import { appMembersMax, callMsMax } from '../../protocol/app-schemas.ts';
import type { AppInfo } from '../../client/api/app-types.ts';
import { toJson } from '../../data/values/write-json.ts';
import { parseJsonField } from '../new-job/draft/parse-json-field.ts';
import { Field, type FormValues } from '../components/form-fields.tsx';

type Settings = Pick<AppInfo, 'name' | 'replicas' | 'callMs' | 'access' | 'args'>;

const argsText = (args: unknown) => (args === undefined || args === null ? '' : toJson(args));

export const AppSettingsFields = ({
  settings,
  hasArgs,
}: {
  settings: Settings;
  hasArgs: boolean;
}) => (
  <div className="app-settings">
    <Field label="Name" name="name" required maxLength={200} defaultValue={settings.name} />
    <Field
      label="Copies"
      name="replicas"
      type="number"
      required
      min={1}
      max={appMembersMax}
      defaultValue={settings.replicas}
      hint="More than half must be online."
    />
    <Field
      label="Call timeout (seconds)"
      name="seconds"
      type="number"
      required
      min={0.001}
      step="any"
      max={callMsMax / 1_000}
      defaultValue={settings.callMs / 1_000}
    />
    {hasArgs ? (
      <Field
        label="Arguments"
        name="args"
        className="code"
        defaultValue={argsText(settings.args)}
        hint="JSON. The code reads it as task.args."
      />
    ) : null}
    <label className="tick">
      <input type="checkbox" name="invited" defaultChecked={settings.access === 'invited'} /> Only
      people I invite may call this app
    </label>
  </div>
);

/**
 * Unedited arguments retain their value, because JSON cannot represent every value.
 * @throws Error with a message for the user
 */
export function parseAppSettings(entered: FormValues, before: Settings): Settings {
  const args =
    entered('args') === argsText(before.args)
      ? { value: before.args }
      : parseJsonField(entered('args'));
  if ('message' in args) throw new Error(`The arguments are not valid JSON: ${args.message}`);
  return {
    name: entered('name'),
    replicas: Number(entered('replicas')),
    callMs: Math.round(1_000 * Number(entered('seconds'))),
    access: entered('invited') === '' ? 'anybody' : 'invited',
    args: args.value,
  };
}
