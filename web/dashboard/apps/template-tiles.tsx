import { appTemplates, type AppTemplate } from './templates.ts';

export const AppTemplateTiles = ({ onStart }: { onStart: (start: AppTemplate) => void }) => (
  <div className="app-starts">
    {appTemplates.map((start) => (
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
