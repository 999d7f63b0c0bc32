package statustext

import (
	"fmt"

	"holdfast/internal/format/prose"
	"holdfast/internal/vault/bucketview"
)

const hintGateway = "run holdfast serve s3 on the gateway's machine; if that is gone: holdfast serve s3 --take-over --phrase-file KIT"

// BucketAlarm words the alarm of the buckets, and the step that ends it. Both are empty if there is none.
func BucketAlarm(b *bucketview.State) (text, next string) {
	switch b.Alarm() {
	case bucketview.Unusable:
		return "the buckets cannot be read: their newest commit was deleted, or is damaged", "holdfast trash list shows whether it can be brought back"
	case bucketview.Unchecked:
		return "cannot check the buckets: " + prose.Cut(prose.OneLine(b.Err.Error()), 200), "try again when more operators answer"
	case bucketview.Thin:
		text, next = "the newest writes to the buckets are not on enough operators that answer", hintGateway
		if b.Running || !b.Restartable {
			next = "bring back the nodes that are away; if one is gone for good, and a quorum of members is left: holdfast serve s3 --without OPERATOR"
		}
	case bucketview.Old:
		text = fmt.Sprintf("%s written to the buckets has waited for a commit for more than a day, and is neither audited nor repaired", prose.FormatSize(b.Uncommitted))
		if next = hintGateway; b.Running {
			next = "see why the gateway on " + b.Writer + " cannot commit: its log gives the reason"
		}
	}
	return text, next
}
