package disk

import (
	"encoding/binary"
	"fmt"
	"path/filepath"
	"strings"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/store"
)

// Raw is the folder of a volume that is not opened: a reader of a dead node's disk finds its files by
// name, without index, marker or lock.
type Raw string

// Trees returns the folders that hold shard files by vault: those in service, and the trash.
func (r Raw) Trees() (shards, trash string) { return r.at().shards(), r.at().trash() }

// Quarantine returns the folder of the files that the node found damaged.
func (r Raw) Quarantine() string { return r.at().quarantine() }

// Shard returns the path of a shard in service.
func (r Raw) Shard(k store.Key) string { return r.at().shard(k) }

// Folders returns the folders, in service and in the trash, of a vault's segments whose digests begin
// with a byte.
func (r Raw) Folders(vault ident.CID, first byte) (shards, trash string) {
	k := store.Key{Vault: vault, Segment: ident.NewCID(ident.DagCBOR, [ident.HashSize]byte{first})}
	return r.at().folder(k), r.at().bin(k)
}

func (r Raw) at() layout { return layout{filepath.Clean(string(r))} }

// ParseDigest reads the name of a vault's folder, or of a ledger file.
func ParseDigest(name string) (ident.CID, bool) { return parseHex(name) }

// ParseName reads the name of a shard file in one of a vault's Folders.
func ParseName(vault ident.CID, name string) (store.Key, bool) {
	if k, ok := parseShardName(vault, name); ok {
		return k, k.Valid()
	}
	k, _, ok := parseDiscarded(vault, name)
	return k, ok && k.Valid()
}

// ParseQuarantined reads the name of a file in quarantine.
func ParseQuarantined(name string) (store.Key, bool) {
	parts := strings.SplitN(name, ".", 4)
	if len(parts) < 4 {
		return store.Key{}, false
	}
	vault, ok := parseHex(parts[0])
	k, named := parseShardName(vault, parts[1]+"."+parts[2])
	return k, ok && named && k.Valid()
}

// MaxHeader is the greatest length of a shard file's header.
const MaxHeader = maxHeader

// PayloadOffset returns where the payload begins in a shard file with this descriptor.
func PayloadOffset(descriptor []byte) int64 { return int64(headerSize(len(descriptor))) }

// ParseKey returns the shard that an intact header at the start of p names.
func ParseKey(p []byte) (store.Key, error) {
	h, err := parseHeader(p)
	return h.key, err
}

// HeaderDescriptor returns the bytes that stand where a header at the start of p has its descriptor,
// whatever else is damaged. They are the descriptor only if they have the segment's CID.
func HeaderDescriptor(p []byte) ([]byte, error) {
	if len(p) >= atDescriptor {
		item := p[atDescriptor:min(len(p), atDescriptor+erasure.MaxDescriptor)]
		if n, err := wire.ItemLength(item); err == nil && uint32(n) != binary.LittleEndian.Uint32(p[atLength:]) {
			if _, err := erasure.ParseDescriptor(item[:n]); err == nil { // the length is what is damaged
				return item[:n], nil
			}
		}
		if n := int64(binary.LittleEndian.Uint32(p[atLength:])); n <= erasure.MaxDescriptor && atDescriptor+n <= int64(len(p)) {
			return p[atDescriptor : atDescriptor+n], nil
		}
	}
	return nil, fmt.Errorf("%w: header is cut short", store.ErrCorrupt)
}
