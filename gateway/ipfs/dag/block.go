package dag

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"iter"

	"github.com/ipfs/go-cid"
	dagpb "github.com/ipld/go-codec-dagpb"
	"github.com/ipld/go-ipld-prime/codec/dagcbor"
	"github.com/ipld/go-ipld-prime/codec/dagjson"
	"github.com/ipld/go-ipld-prime/datamodel"
	cidlink "github.com/ipld/go-ipld-prime/linking/cid"
	"github.com/ipld/go-ipld-prime/node/basicnode"
	"github.com/ipld/go-ipld-prime/traversal"
	"github.com/multiformats/go-multihash"
)

// MaxBlock is the size of the largest block, in bytes.
const MaxBlock = 2 << 20

const (
	maxInline            = 128 // bytes in an identity CID
	minDigest, maxDigest = 32, 64
	maxText              = 512 // of a CID
)

// The codecs json and cbor cannot express links, so their blocks are kept as bytes, like raw ones.
const (
	plainCBOR = 0x51
	plainJSON = 0x0200
)

// Refusals of input.
var (
	ErrInvalid     = errors.New("invalid IPFS data")
	ErrNotCAR      = errors.New("the input is not a CAR file")
	ErrUnsupported = errors.New("unsupported IPFS data")
	ErrLimit       = errors.New("a limit is exceeded")
	ErrNoPath      = errors.New("no such path")
	ErrNotFile     = errors.New("not a UnixFS file")
	ErrIncomplete  = errors.New("the DAG is incomplete") // every MissingError wraps it
)

// MissingError names the first block of a DAG that a Source lacks.
type MissingError struct{ CID cid.Cid }

func (e *MissingError) Error() string {
	return fmt.Sprintf("%v: block %s is missing", ErrIncomplete, e.CID)
}

func (e *MissingError) Unwrap() error { return ErrIncomplete }

// Block is a block, or the fact that it is absent.
type Block struct {
	CID    cid.Cid
	Data   []byte
	Size   int64
	Absent bool
	Bare   bool // it has no links, and Data was left out
}

// Source has verified blocks.
type Source interface {
	// Get returns the first of the blocks, and as many of the following ones as fit in a few MiB.
	// If linksOnly is set, blocks without links may come Bare. It is never asked for an identity CID.
	Get(ctx context.Context, cids []cid.Cid, linksOnly bool) ([]Block, error)
}

// Streamer is a Source that can give a long run of leaves as they arrive, without a copy.
type Streamer interface {
	// Stream visits some of the first blocks in order, all without links, and may visit none. Data is valid during visit.
	Stream(ctx context.Context, cids iter.Seq[cid.Cid], visit func(Block) error) error
}

// Parse reads a CID whose hash is accepted.
func Parse(text string) (cid.Cid, error) {
	if len(text) <= maxText {
		if c, err := cid.Decode(text); err == nil {
			return c, accept(c)
		}
	}
	return cid.Undef, fmt.Errorf("%w: %.80q is not a CID", ErrInvalid, text)
}

// accept refuses hashes that are unknown, weak or truncated.
func accept(c cid.Cid) error {
	p := c.Prefix()
	size := 0
	switch t := p.MhType; {
	case t == multihash.IDENTITY && p.MhLength <= maxInline:
		return nil
	case t == multihash.SHA2_256, t == multihash.SHA3_256, t == multihash.KECCAK_256:
		size = minDigest
	case t == multihash.SHA2_512, t == multihash.SHA3_512, t == multihash.KECCAK_512:
		size = maxDigest
	case t == multihash.BLAKE3:
		size = min(p.MhLength, maxDigest)
	case t >= multihash.BLAKE2B_MIN && t <= multihash.BLAKE2B_MAX:
		size = int(t-multihash.BLAKE2B_MIN) + 1
	}
	if size < minDigest || p.MhLength != size {
		return fmt.Errorf("%w: a CID has the hash 0x%x with %d bytes; use SHA-2, SHA-3, Keccak, BLAKE2b or BLAKE3 with 32 or 64 bytes, not truncated",
			ErrUnsupported, p.MhType, p.MhLength)
	}
	return nil
}

// Verify checks data against its CID.
func Verify(c cid.Cid, data []byte) error {
	if err := accept(c); err != nil {
		return err
	}
	if len(data) > MaxBlock {
		return fmt.Errorf("%w: block %s is larger than 2 MiB", ErrLimit, c)
	}
	if sum, err := c.Prefix().Sum(data); err != nil || !sum.Equals(c) {
		return fmt.Errorf("%w: block %s does not match its hash", ErrInvalid, c)
	}
	return nil
}

// Inline reports whether a CID holds its block itself.
func Inline(c cid.Cid) bool { return c.Prefix().MhType == multihash.IDENTITY }

// Empty reports whether a CID is that of the block of no bytes.
func Empty(c cid.Cid) bool { return Verify(c, nil) == nil }

// Load returns one block with its data, or a MissingError.
func Load(ctx context.Context, s Source, c cid.Cid) (Block, error) {
	if Inline(c) {
		hash := c.Hash()
		data := hash[len(hash)-c.Prefix().MhLength:]
		return Block{CID: c, Data: data, Size: int64(len(data))}, nil
	}
	blocks, err := s.Get(ctx, []cid.Cid{c}, false)
	if err != nil {
		return Block{}, err
	}
	if blocks[0].Absent {
		return Block{}, &MissingError{c}
	}
	return blocks[0], nil
}

// Links returns the block's links in the order in which it has them.
func (b Block) Links() ([]cid.Cid, error) {
	if b.Bare || b.CID.Type() == cid.Raw {
		return nil, nil
	}
	n, err := b.decode()
	if err != nil {
		return nil, err
	}
	return linksOf(n)
}

func (b Block) decode() (datamodel.Node, error) {
	var err error
	builder := basicnode.Prototype.Any.NewBuilder()
	switch b.CID.Type() {
	case cid.Raw, plainJSON, plainCBOR:
		return basicnode.NewBytes(b.Data), nil
	case cid.DagProtobuf:
		builder = dagpb.Type.PBNode.NewBuilder()
		err = dagpb.DecodeBytes(builder, b.Data)
	case cid.DagCBOR:
		err = dagcbor.Decode(builder, bytes.NewReader(b.Data))
	case cid.DagJSON:
		err = dagjson.Decode(builder, bytes.NewReader(b.Data))
	default:
		return nil, fmt.Errorf("%w: block %s has the codec 0x%x; use dag-pb, dag-cbor, dag-json, cbor, json or raw",
			ErrUnsupported, b.CID, b.CID.Type())
	}
	if err != nil {
		return nil, fmt.Errorf("%w: decode block %s: %.200s", ErrInvalid, b.CID, err.Error())
	}
	return builder.Build(), nil
}

func linksOf(n datamodel.Node) ([]cid.Cid, error) {
	links, err := traversal.SelectLinks(n)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	cids := make([]cid.Cid, len(links))
	for i, l := range links {
		cids[i] = l.(cidlink.Link).Cid
		if err := accept(cids[i]); err != nil {
			return nil, err
		}
	}
	return cids, nil
}

// Set is a set of texts that takes about 40 bytes for each.
type Set map[[20]byte]struct{}

func member(text string) [20]byte {
	sum := sha256.Sum256([]byte(text))
	return [20]byte(sum[:])
}

// Add reports whether the text is new.
func (s Set) Add(text string) bool {
	before := len(s)
	s[member(text)] = struct{}{}
	return len(s) > before
}

// Has reports whether the text was added.
func (s Set) Has(text string) bool {
	_, ok := s[member(text)]
	return ok
}
