// Explains who sees this browser's IP address, and offers to hide it behind the relay.
import { useDeps, useSnapshot } from '../../shell/deps.ts';

export function RelayOnlyField() {
  const { chooseRelayOnly } = useDeps();
  const relay = useSnapshot((snapshot) => snapshot.relay);
  if (relay === null) return null;
  const { offered, only, isVisitor } = relay;
  return (
    <div className="address">
      {offered || only ? (
        <label className="tick">
          <input
            type="checkbox"
            checked={only}
            onChange={({ target }) => chooseRelayOnly(target.checked)}
          />{' '}
          Hide my address: relay only
        </label>
      ) : null}
      <span className="sm mute">
        {only
          ? 'Only this site and its relay see your internet address. Connections may be slower.'
          : isVisitor
            ? 'Only this site sees your internet address for now. Once you donate or submit, other tabs of the network can see it too, as in a video call.'
            : 'This site and other tabs of the network can see your internet address, as in a video call.'}
        {offered ? '' : ' This site has no relay to hide it behind.'}
      </span>
    </div>
  );
}
