package gateways

import (
	"errors"

	"holdfast/bucket"
	"holdfast/bucket/accesskeys"
	"holdfast/bucket/changes"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/cmd/holdfast/exit"
	"holdfast/gateway"
	"holdfast/gateway/bucketpast"
	"holdfast/gateway/ipfs"
	"holdfast/gateway/ipfs/dag"
	"holdfast/health/situation"
	"holdfast/internal/webpage"
	"holdfast/vault/backuprun"
)

const (
	// hintTakeOver names the two ways on for a second gateway.
	hintTakeOver = "to read only: holdfast serve s3 --read-only; to replace the other gateway: holdfast serve s3 --take-over --phrase-file KIT"
	// HintWithout is for a start that waits for holders.
	HintWithout = "start those nodes; only if one is gone for good: holdfast serve s3 --without OPERATOR"
	// HintBook is for a damaged list of removed and revoked keys.
	HintBook = "remove that file; the gateway fills it again from the vault"

	hintPins             = "holdfast ipfs pins lists the roots"
	hintWriterForCommand = "run the command on that gateway's machine; if it is gone, first replace it: holdfast serve s3 --take-over --phrase-file KIT"
)

type cause struct {
	err  error
	exit exit.Kind
	hint string
}

// causes is looked through from the top, before those of package exit. They are kept apart so that
// other commands do not depend on the gateway.
func causes(otherWriter string) []cause {
	return []cause{
		{tablestore.ErrOtherWriter, exit.NoRight, otherWriter},
		{accesskeys.ErrBook, exit.Config, HintBook},
		{tablestore.ErrStandby, exit.NoRight, "nothing was changed; run the command on the machine whose gateway writes"},
		{tablestore.ErrLocked, exit.Busy, "wait until the other command has finished, or stop the gateway"},
		{tablestore.ErrUnusable, exit.Integrity, "holdfast trash list shows whether the commit can be brought back; if not, go on from an earlier state: holdfast serve s3 --take-over --at TIME --phrase-file KIT"},
		{tablestore.ErrFuture, exit.Usage, "give a past time, such as 2026-03-01T14:30:00, or 2h for two hours ago"},
		{changes.ErrForgotten, exit.Failed, "nothing was changed; give a later --since, or bring back deleted objects with --to TIME --missing"},
		{changes.ErrTwoKeys, exit.Usage, "nothing was changed; give --key the ID of the key that you mean"},
		{gateway.ErrTooEarly, exit.Failed, "nothing was changed; choose a later time, or one from holdfast hold list"},
		{tablestore.ErrNotErased, exit.Failed, "run the command again once there is room and the uploads have ended; holdfast check finds damage"},
		{tablestore.ErrNoState, exit.Usage, "holdfast hold list shows the held states"},
		{bucketpast.ErrNewest, exit.Failed, "delete the objects, and repeat this command after the gateway's next commit"},
		{bucketpast.ErrLocked, exit.Forbidden, "nothing was changed; with --drop-locked these versions leave the bucket, and holds keep their data until their dates"},
		{bucketpast.ErrExposes, exit.Forbidden, "nothing was changed; first close the bucket's policy or ACL with an S3 client, or add --allow-exposure"},
		{bucketpast.ErrDeleted, exit.Failed, "nothing was changed; first make the bucket with any S3 client, or rewind all of it"},
		{bucket.ErrUnfit, exit.Failed, "nothing was changed; first change that setting with any S3 client, or rewind the whole bucket"},
		{bucketpast.ErrIncomplete, exit.Network, "nothing was changed; wait until those nodes are up, or add --allow-incomplete"},
		{tablestore.ErrNoTable, exit.Failed, "start a gateway, and make a bucket with any S3 client: holdfast serve s3"},
		{backuprun.ErrNoBuckets, exit.Config, "holdfast vault show prints the vault's version"},
		{gateway.ErrAddress, exit.Usage, "give HOST:PORT, such as --listen 127.0.0.1:9000"},
		{webpage.ErrAddress, exit.Usage, "--admin takes only an address of this machine, such as 127.0.0.1:9001; for other machines, use --metrics-listen"},
		{gateway.ErrMonitor, exit.Usage, "give a free port on an address of this machine, such as --metrics-listen :9002"},
		{gateway.ErrPlain, exit.Usage, "add --tls-cert FILE and --tls-key FILE; behind a proxy that has TLS, add --external-url URL; in a network that you trust, add --plain-http"},
		{gateway.ErrListen, exit.Failed, "stop the program that has the port, or choose another one, such as --listen 127.0.0.1:9010"},
		{gateway.ErrCertificate, exit.Config, "give the certificate chain and its private key as PEM files"},
		{gateway.ErrOtherVersion, exit.Failed, "restart the gateway with this program, and run the command again"},
		{gateway.ErrBrokenOff, exit.Network, "part of the work may be done; run the same command again"},
		{gateway.ErrNotWritable, exit.Network, "nothing was changed; holdfast status says how many nodes answer"},
		{table.ErrFull, exit.Full, situation.LargerOffer(exit.AskForSpace, "ask the operators for more space").String() + "; holdfast status shows the quotas"},
		{table.ErrReadOnly, exit.NoRight, hintWriterForCommand},
		{table.ErrUnavailable, exit.Network, "run the same command again when more nodes are up; holdfast status says how many answer"},
		{bucket.ErrNoBucket, exit.Failed, "holdfast bucket list shows the buckets"},
		{dag.ErrNotCAR, exit.Usage, "make a CAR with ipfs dag export CID > FILE.car; to store an ordinary file: holdfast put FILE"},
		{dag.ErrInvalid, exit.Integrity, "get the data again from its source; this copy is damaged"},
		{dag.ErrIncomplete, exit.Failed, "import a CAR that has the missing blocks: holdfast import car FILE; the other blocks stay for a week"},
		{dag.ErrUnsupported, exit.Failed, "encode the data with a codec and a hash that are supported; it then has other CIDs"},
		{dag.ErrLimit, exit.Failed, "split the data into smaller blocks, or into several roots"},
		{dag.ErrNoPath, exit.Failed, "check the path; its names are case-sensitive"},
		{dag.ErrNotFile, exit.Failed, "add the path of a file, or write the whole DAG: holdfast export car CID"},
		{gateway.ErrNoRoot, exit.Failed, hintPins},
		{ipfs.ErrNoPin, exit.Failed, hintPins},
		{ipfs.ErrNotKept, exit.Failed, hintPins},
		{ipfs.ErrNotPublished, exit.Failed, hintPins},
	}
}

// Explain gives a gateway's failure its exit code and hint.
func Explain(err error) error { return explain(err, hintTakeOver) }

// ExplainTask is Explain for a command that writes buckets itself.
func ExplainTask(err error) error { return explain(err, hintWriterForCommand) }

func explain(err error, otherWriter string) error {
	if err == nil || errors.As(err, new(exit.Hinted)) {
		return err
	}
	if errors.As(err, new(*gateway.RunningError)) {
		return exit.WithHint(err, exit.Busy, "use that gateway, or stop it first; one process serves S3 and IPFS if it has --ipfs-listen; to read beside it: holdfast serve s3 --read-only --listen 127.0.0.1:9010")
	}
	for _, c := range causes(otherWriter) {
		awaitsNodes := c.exit == exit.Network && !errors.Is(c.err, gateway.ErrBrokenOff)
		if errors.Is(err, c.err) && awaitsNodes {
			return exit.AwaitNodes(err, c.exit, c.hint)
		}
		if errors.Is(err, c.err) {
			return exit.WithHint(err, c.exit, c.hint)
		}
	}
	return err
}
