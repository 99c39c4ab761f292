// Selects rows of a table, and deletes them after a confirmation.
import { useCallback, useState, type ReactNode } from 'react';
import { deleteEach } from '../../client/api/delete-each.ts';
import { plural } from '../../data/text/format.ts';
import { ConfirmDialog } from './confirm-dialog.tsx';

export interface Selection {
  readonly ids: ReadonlySet<string>;
  readonly select: (ids: readonly string[], isSelected: boolean) => void;
}

/** Rows that are no longer `listed` do not count as selected. */
export function useSelection(listed: readonly { readonly id: string }[]): Selection {
  const [chosen, setChosen] = useState<ReadonlySet<string>>(new Set());
  const select = useCallback<Selection['select']>((ids, isSelected) => {
    setChosen((before) => {
      const after = new Set(before);
      for (const id of ids) after[isSelected ? 'add' : 'delete'](id);
      return after;
    });
  }, []);
  return { ids: new Set(listed.map(({ id }) => id).filter((id) => chosen.has(id))), select };
}

/** Puts a checkbox before a row's name, unless there is no `select`. */
export function Selectable({
  id,
  name,
  isSelected,
  select,
  children,
}: {
  id: string;
  name: string;
  isSelected: boolean;
  select: Selection['select'] | undefined;
  children: ReactNode;
}) {
  if (select === undefined) return children;
  return (
    <div className="selectable">
      <input
        type="checkbox"
        aria-label={`Select ${name}`}
        checked={isSelected}
        onChange={(event) => select([id], event.target.checked)}
      />
      {children}
    </div>
  );
}

/** `children` say what is lost. */
export function DeleteSelected({
  selection: { ids, select },
  noun,
  remove,
  children,
}: {
  selection: Selection;
  noun: string;
  remove: (id: string) => Promise<void>;
  children: ReactNode;
}) {
  const [question, setQuestion] = useState('');
  const confirm = async () => {
    const failures = await deleteEach([...ids], remove);
    select(
      [...ids].filter((id) => !failures.has(id)),
      false,
    );
    const [reason] = failures.values();
    if (reason !== undefined)
      throw new Error(`${plural(failures.size, noun)} could not be deleted. ${reason}`);
    setQuestion('');
  };
  const action = `Delete ${plural(ids.size, noun)}`;
  return (
    <>
      <button
        type="button"
        className="btn ghost small"
        disabled={ids.size === 0}
        onClick={() => setQuestion(`${action}?`)}
      >
        {ids.size === 0 ? 'Delete selected' : action}
      </button>
      {question === '' ? null : (
        <ConfirmDialog title={question} action="Delete" yes={confirm} onNo={() => setQuestion('')}>
          <p>{children}</p>
        </ConfirmDialog>
      )}
    </>
  );
}
