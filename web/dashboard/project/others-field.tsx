import type { IdentityId } from '../../lib/ids.ts';
import { plural } from '../../data/text/format.ts';
import { Checkbox } from '../components/form-fields.tsx';
import { useLabelOf } from '../shell/use-label-of.ts';

/** Asks whether strangers' jobs may run too, and says what runs without them. */
export function OthersField({
  submitter,
  follow,
  on,
  onChange,
}: {
  submitter: IdentityId;
  follow: readonly IdentityId[];
  on: boolean;
  onChange: (on: boolean) => void;
}) {
  const name = useLabelOf()(submitter);
  const others = follow.filter((each) => each !== submitter).length;
  const rest = others === 0 ? '' : `, and of ${plural(others, 'other')} whom you follow`;
  return (
    <Checkbox
      label="Help other projects too"
      hint={`Without this, your tab runs only the jobs and apps of ${name}, including later ones${rest}. Either way, it may store others’ data.`}
      on={on}
      onChange={onChange}
    />
  );
}
