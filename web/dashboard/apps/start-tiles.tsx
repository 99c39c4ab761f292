import { starts, type Start } from './starts.ts';

export const StartTiles = ({ onStart }: { onStart: (start: Start) => void }) => (
  <div className="app-starts">
    {starts.map((start) => (
      <button key={start.id} type="button" className="card" onClick={() => onStart(start)}>
        <svg viewBox="0 0 24 24" aria-hidden="true">
          <path d={start.icon} />
        </svg>
        <b>{start.name}</b>
        <span className="mute sm">{start.about}.</span>
      </button>
    ))}
  </div>
);
