// The controls that narrow the results down: a search, the outcome, and conditions on columns.
import { useRef, useState } from 'react';
import {
  noFilter,
  operators,
  type Condition,
  type Operator,
  type RowFilter,
} from './row-filter.ts';
import type { Column } from './table-columns.ts';

const outcomes = { all: 'All items', succeeded: 'Succeeded', failed: 'Failed' } as const;

export function ResultsFilter({
  filter,
  columns,
  onChange,
}: {
  filter: RowFilter;
  columns: readonly Column[];
  onChange: (filter: RowFilter) => void;
}) {
  const { search, outcome, conditions } = filter;
  const addButton = useRef<HTMLButtonElement>(null);
  const [added, setAdded] = useState<Condition | null>(null);
  const add = () => {
    const column = columns.find(({ source }) => source === 'value') ?? columns[0]!;
    const condition: Condition = {
      column: column.id,
      operator: column.isNumeric ? 'between' : 'is',
      values: ['', ''],
    };
    setAdded(condition);
    onChange({ ...filter, conditions: [...conditions, condition] });
  };
  const remove = (position: number) => {
    onChange({ ...filter, conditions: conditions.toSpliced(position, 1) });
    addButton.current?.focus();
  };
  return (
    <div className="results-filter sm" role="search" aria-label="Filter the results">
      <div>
        <input
          type="text"
          enterKeyHint="search"
          aria-label="Search the results"
          placeholder="Search: words, or item #17"
          value={search}
          onChange={(event) => onChange({ ...filter, search: event.target.value })}
        />
        <select
          aria-label="Outcome"
          value={outcome}
          onChange={(event) =>
            onChange({ ...filter, outcome: event.target.value as RowFilter['outcome'] })
          }
        >
          {Object.entries(outcomes).map(([value, label]) => (
            <option key={value} value={value}>
              {label}
            </option>
          ))}
        </select>
        <button ref={addButton} type="button" className="btn ghost small" onClick={add}>
          Add condition
        </button>
        <button
          type="button"
          className="btn ghost small"
          aria-label="Clear the filter"
          disabled={search === '' && outcome === 'all' && conditions.length === 0}
          onClick={() => onChange(noFilter)}
        >
          Clear
        </button>
      </div>
      {conditions.map((condition, i) => (
        <ConditionFields
          key={i}
          name={`Condition ${i + 1}`}
          condition={condition}
          columns={columns}
          isNew={condition === added}
          onChange={(changed) => onChange({ ...filter, conditions: conditions.with(i, changed) })}
          onRemove={() => remove(i)}
        />
      ))}
    </div>
  );
}

function ConditionFields({
  name,
  condition,
  columns,
  isNew,
  onChange,
  onRemove,
}: {
  name: string;
  condition: Condition;
  columns: readonly Column[];
  isNew: boolean;
  onChange: (condition: Condition) => void;
  onRemove: () => void;
}) {
  const { column, operator, values } = condition;
  const labels = [[], ['Value'], ['From', 'To']][operators[operator]]!;
  return (
    <div role="group" aria-label={name}>
      <select
        aria-label="Column"
        // oxlint-disable-next-line jsx-a11y/no-autofocus -- the user has just asked for this field
        autoFocus={isNew}
        value={column}
        onChange={(event) => onChange({ ...condition, column: event.target.value })}
      >
        {columns.some(({ id }) => id === column) ? null : (
          <option value={column}>(a column that is gone)</option>
        )}
        {columns.map(({ id, label }) => (
          <option key={id} value={id}>
            {label}
          </option>
        ))}
      </select>
      <select
        aria-label="Operator"
        value={operator}
        onChange={(event) => onChange({ ...condition, operator: event.target.value as Operator })}
      >
        {Object.keys(operators).map((each) => (
          <option key={each}>{each}</option>
        ))}
      </select>
      {labels.map((label, i) => (
        <input
          key={i}
          type="text"
          aria-label={label}
          placeholder={label.toLowerCase()}
          value={values[i]}
          onChange={({ target: { value } }) =>
            onChange({ ...condition, values: i === 0 ? [value, values[1]] : [values[0], value] })
          }
        />
      ))}
      <button type="button" className="btn ghost small" onClick={onRemove}>
        Remove
      </button>
    </div>
  );
}
