package resume

import (
	"fmt"
	"io"
)

// SmallDumpError refuses the first dump of a recovered machine, which may be that of a database that is still empty.
type SmallDumpError struct {
	Name          string
	Bytes, Before int64
}

func (e SmallDumpError) Error() string {
	return fmt.Sprintf("%s is not saved, because its database may still be empty: it has %d bytes, and the lost machine's last one had %d",
		e.Name, e.Bytes, e.Before)
}

// leastOf returns how large a dump has to be to follow one of a size. A database that is loaded again gives nearly the same
// dump. An empty server gives up to some megabytes, so a small dump gets little tolerance.
func leastOf(before int64) int64 {
	const small, smallTolerance = 4 << 20, 2 << 10
	if before < small {
		return before - min(before/100, smallTolerance)
	}
	return before - before/100
}

// GuardDump returns the stream of a name, which ends with a SmallDumpError if it is the first after a recovery, and smaller
// than the lost machine's last. The caller calls AcceptDump once the stream is stored.
//
// SPEC: The first stream of a name after a recovery is not stored if it is smaller than the lost machine's last.
func (b Book) GuardDump(name string, stream io.Reader) (io.Reader, error) {
	r, err := b.Load()
	if before, waits := r.Dumps[dumpName(name)]; waits {
		return &guardedDump{stream, SmallDumpError{Name: name, Before: before}}, nil
	}
	return stream, err
}

// AcceptDump ends the guard of a stream, and reports whether there was one.
func (b Book) AcceptDump(name string) (waited bool, err error) {
	r, err := b.Load()
	if _, waited = r.Dumps[dumpName(name)]; !waited {
		return false, err
	}
	return true, b.Update(func(r *Record) { delete(r.Dumps, dumpName(name)) })
}

type guardedDump struct {
	stream io.Reader
	sizes  SmallDumpError
}

func (g *guardedDump) Read(p []byte) (int, error) {
	n, err := g.stream.Read(p)
	if g.sizes.Bytes += int64(n); err == io.EOF && g.sizes.Bytes < leastOf(g.sizes.Before) {
		return n, g.sizes
	}
	return n, err
}
