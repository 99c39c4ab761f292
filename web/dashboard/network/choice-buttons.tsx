/** A row of buttons, of which one is pressed. `choices` has their labels. */
export function ChoiceButtons<Key extends string>({
  label,
  choices,
  chosen,
  onChoose,
}: {
  label: string;
  choices: Readonly<Record<Key, string>>;
  chosen: Key;
  onChoose: (key: Key) => void;
}) {
  return (
    <div className="choice-buttons" role="group" aria-label={label}>
      {(Object.keys(choices) as Key[]).map((key) => (
        <button
          key={key}
          type="button"
          className="btn ghost small"
          aria-pressed={key === chosen}
          onClick={() => onChoose(key)}
        >
          {choices[key]}
        </button>
      ))}
    </div>
  );
}
