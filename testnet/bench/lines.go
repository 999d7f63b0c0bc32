package bench

import (
	"context"
	"fmt"
	"net"
	"path/filepath"
	"time"

	"holdfast/node/nodeconfig"
	"holdfast/testnet"
	"holdfast/testnet/line"
)

// The merchant's line, and the sizes of what is measured over it.
const (
	megabit  = 1_000_000 / 8 // bytes a second
	lineUp   = 20 * megabit
	lineDown = 100 * megabit

	defaultRoundTrip = 50 * time.Millisecond
	defaultLineSize  = 40_000_000
	maxLineSize      = 1 << 40
	defaultGrown     = 1000
	fewNodes         = 4
)

// linePart is a part that runs over the emulated line, on a network of its own.
type linePart struct {
	nodes int
	run   func(*lineRound, context.Context) error
}

func (b *bench) lineParts() map[Part]linePart {
	return map[Part]linePart{
		Upload:  {b.Nodes, (*lineRound).upload},
		Uplinks: {b.Nodes, (*lineRound).uplinks},
		Hang:    {fewNodes, (*lineRound).hang},
		Grown:   {min(fewNodes, b.Nodes), (*lineRound).grown},

		S3Puts:    far(farRound.puts),
		S3Ranges:  far(farRound.ranges),
		S3Uplinks: far(farRound.uplinks),
	}
}

// lineRound is a round whose nodes are reached through a line. The line has a shape only within measure.
type lineRound struct {
	*round
	part  Part
	line  *line.Line
	ports []string // in front of the nodes
}

// lines does the chosen parts that need a line, in their order.
func (b *bench) lines(ctx context.Context, dir string) error {
	for _, part := range Parts() {
		if p, ok := b.lineParts()[part]; ok && b.choice.parts[part] {
			if err := b.overLine(ctx, dir, part, p); err != nil {
				return fmt.Errorf("%s: %w", part, err)
			}
		}
	}
	if b.choice.parts[Friend] {
		return b.friend(ctx, dir)
	}
	return nil
}

func (b *bench) overLine(ctx context.Context, dir string, part Part, p linePart) error {
	l := &lineRound{part: part, line: line.New()}
	defer l.line.Close()
	c := testnet.Config{Nodes: p.nodes, Front: l.front, Node: func(_ string, c *nodeconfig.Config) { c.BuildShards = true }}
	return b.withNodes(ctx, dir, c, func(r *round) error {
		l.round = r
		l.client.env = []string{"HOLDFAST_GRACE=250ms", "HOLDFAST_SEND_ONCE=auto"}
		return p.run(l, ctx)
	})
}

// front puts a port of the line in front of a node's.
func (l *lineRound) front(port int) (int, error) {
	addr, err := l.line.Front(fmt.Sprintf("127.0.0.1:%d", port))
	if err != nil {
		return 0, err
	}
	l.ports = append(l.ports, addr)
	at, err := net.ResolveTCPAddr("tcp4", addr)
	if err != nil {
		return 0, err
	}
	return at.Port, nil
}

// shapes returns the merchant's line with the short round trip, and with the long one.
func (l *lineRound) shapes() (near, far line.Shape) {
	near = line.Shape{Up: lineUp, Down: lineDown, RoundTrip: l.RoundTrip, Beside: l.nodes.pids}
	far = near
	far.RoundTrip *= 2
	return near, far
}

// measure does something over a line of that shape, and returns its row.
func (l *lineRound) measure(op string, shape line.Shape, do func() (cost, error)) (LineRow, error) {
	var took cost
	var err error
	count := l.line.Measure(shape, func() { took, err = do() })
	if err != nil {
		return LineRow{}, fmt.Errorf("%s: %w", op, err)
	}
	return LineRow{
		Part: l.part, Op: op, RoundTrip: shape.RoundTrip, Runs: 1, Seconds: took.seconds, ClientCPU: took.cpu, ClientMem: took.memory,
		RoundTrips: count.RoundTrips, Up: count.Up, Down: count.Down,
	}, nil
}

// measureCommand measures one command of the program.
func (l *lineRound) measureCommand(ctx context.Context, op string, shape line.Shape, args ...string) (LineRow, error) {
	return l.measure(op, shape, func() (cost, error) {
		out, err := l.client.run(ctx, args...)
		return out.cost, err
	})
}

// measureRestore restores the newest snapshot, which is of path, compares it and removes it.
func (l *lineRound) measureRestore(ctx context.Context, op string, shape line.Shape, path string) (LineRow, error) {
	target := filepath.Join(l.dir, "restored")
	defer removeTree(target)
	row, err := l.measureCommand(ctx, op, shape, "restore", "latest", "--target", target)
	if err != nil {
		return row, err
	}
	if _, err := testnet.Compare(ctx, path, filepath.Join(target, path)); err != nil {
		return row, fmt.Errorf("%s: %w: %w", op, ErrDiffers, err)
	}
	return row, nil
}

// keep adds a row to the report.
func (l *lineRound) keep(row LineRow) {
	l.lineRows = append(l.lineRows, row)
	l.Progress(fmt.Sprintf("%s: %.2f s, %d round trips", row.Op, row.Seconds, row.RoundTrips))
}
