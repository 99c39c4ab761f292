import {
  otherProgramsNotice,
  requestIdleDetection,
  useIdleDetection,
} from '../../shell/idle-detection.ts';

/** Says whether Lull sees input in other programs, or offers the permission for that. */
export function IdleDetectionField() {
  const permission = useIdleDetection();
  if (permission !== 'prompt')
    return <span className="sm mute">{otherProgramsNotice[permission]}</span>;
  return (
    <button className="link sm" type="button" onClick={requestIdleDetection}>
      Also wait while I use other programs
    </button>
  );
}
