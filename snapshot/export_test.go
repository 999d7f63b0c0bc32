package snapshot

// The tests that need a store are outside the package, because snapshottest imports it. They use these.
const (
	ACLOwningGroup = aclOwningGroup
	DeepLevel      = deepLevel
	DeepTree       = deepTree
	ListRows       = listRows
	MaxMode        = maxMode
	MaxNodes       = maxNodes
	PartBytes      = partBytes
)

var (
	CutsAfter       = cutsAfter
	EncodeChunkList = encodeChunkList
	EncodeParts     = encodeParts
)

func (d *DirReader) Size() int { return d.size }
