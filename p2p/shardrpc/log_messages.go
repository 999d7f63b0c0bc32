package shardrpc

import (
	"encoding/binary"
	"fmt"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/p2p/rpc"
	"holdfast/store/logs"
)

// The verbs for logs.
const (
	opAppend   = "append"
	opFence    = "fence"
	opLogs     = "logs"
	opRead     = "read"
	opClose    = "close"
	opHandover = "handover"
)

// errNoVerb has the words of every released version, by which a client knows a node without logs.
var errNoVerb = fmt.Errorf("%w: no such verb", ErrBadRequest)

var (
	logBounds   = rpc.Bounds{Count: 1, Each: logs.MaxSize, Total: logs.MaxSize}
	filesBounds = rpc.Bounds{Count: 1, Each: 256 * logs.MaxListed, Total: 256 * logs.MaxListed}
)

type logName struct {
	Lane   ident.PublicKey `cbor:"lane"`
	Epoch  uint64          `cbor:"epoch"`
	Number uint64          `cbor:"number"`
	Row    uint64          `cbor:"row"`
	Copy   [8]byte         `cbor:"copy,omitzero"`
}

func nameOf(n logs.Name) logName {
	return logName{n.Lane, n.Epoch, n.Number, uint64(n.Row), [8]byte(binary.BigEndian.AppendUint64(nil, n.Copy))}
}

func (n logName) name() logs.Name {
	return logs.Name{Lane: n.Lane, Epoch: n.Epoch, Number: n.Number, Row: int(min(n.Row, logs.MaxRow+1)), Copy: binary.BigEndian.Uint64(n.Copy[:])}
}

// spanRequest is about N bytes at Off. They follow an append or a handover, and the answer to a read.
type spanRequest struct {
	Op  string  `cbor:"op"`
	Log logName `cbor:"log"`
	Off uint64  `cbor:"off"`
	N   uint64  `cbor:"n"`

	Frees bool `cbor:"frees,omitempty"` // of an append
}

func (m spanRequest) check() error {
	most := uint64(logs.MaxAppend)
	if m.Op == opHandover {
		most = logs.MaxSize
	}
	switch n := m.Log.name(); {
	case !n.Valid(), m.Op == opAppend && n.Copy != 0, m.Op == opHandover && n.Copy == 0:
		return fmt.Errorf("%w: invalid log name", ErrBadRequest)
	case m.N > most, m.Off > logs.MaxSize-m.N, m.Op == opHandover && (m.Off != 0 || m.N == 0):
		return fmt.Errorf("%w: %d bytes at %d are outside the limits of a log", ErrBadRequest, m.N, m.Off)
	}
	return nil
}

func parseSpan(p []byte) (m spanRequest, err error) {
	if err := decode(p, &m); err != nil {
		return m, err
	}
	return m, m.check()
}

type fenceRequest struct {
	Op    string          `cbor:"op"`
	Lane  ident.PublicKey `cbor:"lane"`
	Epoch uint64          `cbor:"epoch"`
	Order ident.Signed    `cbor:"order,omitzero"`
}

type logsRequest struct {
	Op        string  `cbor:"op"`
	From      logName `cbor:"from"`
	Uncovered bool    `cbor:"uncovered,omitempty"`
	Writer    bool    `cbor:"writer,omitempty"`
}

// logsAnswer is followed by an array of logFile.
type logsAnswer struct {
	Status  uint64   `cbor:"status"`
	More    bool     `cbor:"more,omitempty"`
	Fenced  uint64   `cbor:"fenced"`
	Silent  int64    `cbor:"silent"`
	Room    int64    `cbor:"room,omitempty"`
	Freeing int64    `cbor:"freeing,omitempty"`
	Failing bool     `cbor:"failing,omitempty"`
	Parts   []uint64 `cbor:"parts"`

	Abandoned uint64 `cbor:"abandoned,omitempty"`
}

type logFile struct {
	Log     logName `cbor:"log"`
	Size    int64   `cbor:"size"`
	Written int64   `cbor:"written"`
	Covered bool    `cbor:"covered,omitempty"`
}

func encodeFiles(files []logs.File) ([]byte, error) {
	all := make([]logFile, len(files))
	for i, f := range files {
		all[i] = logFile{nameOf(f.Name), f.Size, f.Written, f.Covered}
	}
	return wire.Encode(all)
}

// parseFiles reads files of one lane, in ascending order and none before from.
func parseFiles(p []byte, from logs.Name) ([]logs.File, error) {
	var all []logFile
	if wire.Decode(p, &all) != nil || len(all) > logs.MaxListed {
		return nil, fmt.Errorf("%w: no list of logs", rpc.ErrProtocol)
	}
	files := make([]logs.File, len(all))
	for i, f := range all {
		n := f.Log.name()
		if !n.Valid() || n.Lane != from.Lane || n.Compare(from) < 0 || i > 0 && n.Compare(files[i-1].Name) <= 0 || f.Size < 0 || f.Size > logs.MaxSize {
			return nil, fmt.Errorf("%w: a log is none of those asked for", rpc.ErrProtocol)
		}
		files[i] = logs.File{Name: n, Size: f.Size, Written: f.Written, Covered: f.Covered}
	}
	return files, nil
}

type closeRequest struct {
	Op         string  `cbor:"op"`
	Log        logName `cbor:"log"`
	Nonce      Nonce   `cbor:"nonce"`
	Index      uint64  `cbor:"index"`
	Descriptor []byte  `cbor:"d"`
	Size       uint64  `cbor:"size"`
	Suffix     []byte  `cbor:"suffix,omitempty"`
}

func parseClose(p []byte) (m closeRequest, err error) {
	if err := decode(p, &m); err != nil {
		return m, err
	}
	d, err := erasure.ParseDescriptor(m.Descriptor)
	switch {
	case err != nil:
		return m, fmt.Errorf("%w: %w", ErrBadRequest, err)
	case !m.Log.name().Valid():
		return m, fmt.Errorf("%w: invalid log name", ErrBadRequest)
	case m.Index >= d.N, m.Size > logs.MaxSize, len(m.Suffix) > logs.MaxSuffix:
		return m, fmt.Errorf("%w: index, size or suffix is outside its limits", ErrBadRequest)
	}
	return m, nil
}
