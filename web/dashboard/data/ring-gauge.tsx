const radius = 106;
const circumference = 2 * Math.PI * radius;

/** A circular gauge with a value and a caption in its middle. */
export function RingGauge({
  share,
  text,
  below,
  tone,
}: {
  share: number;
  text: string;
  below: string;
  tone: 'tide' | 'dusk' | 'mute';
}) {
  const filled = Math.min(1, Math.max(0, share)) * circumference;
  return (
    <svg
      className={`ring ${tone}`}
      viewBox="0 0 250 250"
      role="img"
      aria-label={`${text}, ${below}`}
    >
      <circle className="ring-track" cx={125} cy={125} r={radius} />
      {filled > 0 ? (
        <circle
          className="ring-arc"
          cx={125}
          cy={125}
          r={radius}
          strokeDasharray={`${filled} ${circumference}`}
          transform="rotate(-90 125 125)"
        />
      ) : null}
      <text className="ring-text" x={125} y={126}>
        {text}
      </text>
      <text className="ring-below" x={125} y={152}>
        {below}
      </text>
    </svg>
  );
}
