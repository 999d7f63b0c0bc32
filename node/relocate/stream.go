package relocate

import (
	"bufio"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
)

// This file holds what the two ends say to each other. Each message is one line of JSON.
//
//	sender    hello
//	receiver  reply
//
// Any number of passes follow:
//
//	sender    pass, and its entries
//	receiver  reply, and one byte for each entry: 1 if it lacks that file
//	sender    those files in chunks, except for the keys
//	receiver  reply
//	sender    the keys that it lacks
//	receiver  reply

// What either end can find.
var (
	ErrStream   = errors.New("the other side does not speak as holdfast node move does")
	ErrCut      = errors.New("the connection has ended")
	ErrOccupied = errors.New("the new folder is in use")
	ErrNoRoom   = errors.New("the new machine has too little free space")
)

const (
	version    = 1
	maxLine    = 256 << 10
	maxChunk   = 1 << 20
	maxEntries = 100_000_000

	endOfFile = 0
	withdrawn = 1<<32 - 1 // ends a shard that could not be read
)

type hello struct {
	Version int               `json:"holdfast_move"`
	Node    string            `json:"node"`
	Volumes map[string]string `json:"volumes"` // the path wanted for each extra volume; empty for the usual one
	Folder  string            `json:"folder"`  // the ID of the folder for which the keys have left, if they have

	// Rest is how many bytes of each volume the last copy will add to the shards. Either end may not know this field.
	Rest map[string]int64 `json:"rest,omitempty"`
}

type pass struct {
	Whole   bool `json:"whole"` // it lists a sealed folder; otherwise only shards
	Entries int  `json:"entries"`
}

type reply struct {
	Version int    `json:"holdfast_move"`
	Folder  string `json:"folder,omitempty"` // the new folder's ID
	Error   string `json:"error,omitempty"`
}

// refusal is the receiver's error at the sender.
type refusal string

func (r refusal) Error() string { return string(r) }

func (r refusal) Is(target error) bool {
	known := []error{ErrOccupied, ErrNoRoom, ErrReleased, ErrArrived, ErrForeignVolume}
	return slices.Contains(known, target) && strings.HasPrefix(string(r), target.Error())
}

type stream struct {
	r *bufio.Reader
	w *bufio.Writer
}

func newStream(r io.Reader, w io.Writer) stream {
	return stream{bufio.NewReaderSize(r, maxLine), bufio.NewWriterSize(w, maxLine)}
}

// cut marks the failure of a read or a write.
func cut(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%w: %w", ErrCut, err)
}

func writeLine[M hello | pass | entry | reply](w io.Writer, m M) error {
	return json.NewEncoder(w).Encode(m)
}

func readLine[M hello | pass | entry | reply](r *bufio.Reader) (m M, err error) {
	line, err := r.ReadSlice('\n')
	if err != nil && !errors.Is(err, bufio.ErrBufferFull) {
		return m, cut(err)
	}
	if err != nil || json.Unmarshal(line, &m) != nil {
		return m, fmt.Errorf("%w: it says %.60q", ErrStream, line)
	}
	return m, nil
}

func writeList(w io.Writer, whole bool, entries []entry) error {
	err := writeLine(w, pass{whole, len(entries)})
	for i := 0; err == nil && i < len(entries); i++ {
		err = writeLine(w, entries[i])
	}
	return err
}

func readList(r *bufio.Reader) (whole bool, entries []entry, err error) {
	p, err := readLine[pass](r)
	if err != nil {
		return false, nil, err
	}
	if p.Entries < 0 || p.Entries > maxEntries {
		return false, nil, fmt.Errorf("%w: it lists %d files", ErrStream, p.Entries)
	}
	for range p.Entries {
		e, err := readLine[entry](r)
		if err == nil {
			err = e.check()
		}
		if err != nil {
			return false, nil, err
		}
		if !p.Whole && !e.isBulk() {
			return false, nil, fmt.Errorf("%w: its first copy has %q", ErrStream, e.Name)
		}
		entries = append(entries, e)
	}
	return p.Whole, entries, nil
}

// await sends what is buffered, and returns the receiver's reply. A receiver that has stopped reading has said why.
func (s stream) await() (reply, error) {
	unsent := s.w.Flush()
	r, err := readLine[reply](s.r)
	switch {
	case err != nil:
		return r, err
	case r.Error != "":
		return r, refusal(r.Error)
	case r.Version != version:
		return r, fmt.Errorf("%w: it has version %d", ErrStream, r.Version)
	}
	return r, cut(unsent)
}

func (s stream) answer(r reply, more ...byte) error {
	r.Version = version
	_ = writeLine(s.w, r) // Flush reports a failure
	_, _ = s.w.Write(more)
	return cut(s.w.Flush())
}

func (s stream) writeChunk(length uint32, data []byte) error {
	_, _ = s.w.Write(binary.BigEndian.AppendUint32(nil, length)) // the next write reports a failure
	_, err := s.w.Write(data)
	return cut(err)
}

// readFile copies a file of a size to w. It reports false if the sender has withdrawn it.
func (s stream) readFile(w io.Writer, size int64, buffer []byte) (whole bool, err error) {
	for {
		if _, err := io.ReadFull(s.r, buffer[:4]); err != nil {
			return false, cut(err)
		}
		n := binary.BigEndian.Uint32(buffer)
		switch {
		case n == withdrawn:
			return false, nil
		case n == endOfFile && size == 0:
			return true, nil
		case n == endOfFile, n > maxChunk, int64(n) > size:
			return false, fmt.Errorf("%w: a file has another size than it has listed", ErrStream)
		}
		if _, err := io.ReadFull(s.r, buffer[:n]); err != nil {
			return false, cut(err)
		}
		if _, err := w.Write(buffer[:n]); err != nil {
			return false, err
		}
		size -= int64(n)
	}
}
