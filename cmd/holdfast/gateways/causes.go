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
	"holdfast/internal/remedy"
	"holdfast/internal/webpage"
	"holdfast/vault/backuprun"
)

const (
	// hintTakeOver names the two ways on for a second gateway.
	// HintWithout is for a start that waits for holders.
	// HintBook is for a damaged list of removed and revoked keys.
	HintBook = "remove that file; the gateway fills it again from the vault"
)

func hintTakeOver() remedy.Remedy {
	return remedy.Stepf("to read only: %v; to replace the other gateway: %v",
		remedy.Command{"serve", "s3", "--read-only"}, remedy.Command{"serve", "s3", "--take-over", "--phrase-file", "KIT"})
}

func HintWithout() remedy.Remedy {
	return remedy.Stepf("start those nodes; only if one is gone for good: %v", remedy.Command{"serve", "s3", "--without", "OPERATOR"})
}

func hintPins() remedy.Remedy {
	return remedy.Stepf("%v lists the roots", remedy.Command{"ipfs", "pins"})
}

func hintWriterForCommand() remedy.Remedy {
	return remedy.Stepf("run the command on that gateway's machine; if it is gone, first replace it: %v", remedy.Command{"serve", "s3", "--take-over", "--phrase-file", "KIT"})
}

type cause struct {
	err  error
	exit exit.Kind
	hint remedy.Plan
}

// causes is looked through from the top, before those of package exit. They are kept apart so that
// other commands do not depend on the gateway.
func causes(otherWriter remedy.Plan) []cause {
	return []cause{
		{tablestore.ErrOtherWriter, exit.NoRight, otherWriter},
		{accesskeys.ErrBook, exit.Config, remedy.Plan{{Text: HintBook}}},
		{tablestore.ErrStandby, exit.NoRight, remedy.Planf("nothing was changed; run the command on the machine whose gateway writes")},
		{tablestore.ErrLocked, exit.Busy, remedy.Planf("wait until the other command has finished, or stop the gateway")},
		{tablestore.ErrUnusable, exit.Integrity, remedy.Plan{
			remedy.Stepf("%v shows whether the commit can be brought back", remedy.Command{"trash", "list"}),
			remedy.Stepf("go on from an earlier state: %v", remedy.Command{"serve", "s3", "--take-over", "--at", "TIME", "--phrase-file", "KIT"}).When("if not"),
		}},
		{tablestore.ErrFuture, exit.Usage, remedy.Planf("give a past time, such as 2026-03-01T14:30:00, or 2h for two hours ago")},
		{changes.ErrForgotten, exit.Failed, remedy.Planf("nothing was changed; give a later --since, or bring back deleted objects with --to TIME --missing")},
		{changes.ErrTwoKeys, exit.Usage, remedy.Planf("nothing was changed; give --key the ID of the key that you mean")},
		{gateway.ErrTooEarly, exit.Failed, remedy.Planf("nothing was changed; choose a later time, or one from %v", remedy.Command{"hold", "list"})},
		{tablestore.ErrNotErased, exit.Failed, remedy.Planf("run the command again once there is free space and the uploads have ended; %v finds damage", remedy.Command{"check"})},
		{tablestore.ErrNoState, exit.Usage, remedy.Planf("%v shows the held states", remedy.Command{"hold", "list"})},
		{bucketpast.ErrNewest, exit.Failed, remedy.Planf("delete the objects, and repeat this command after the gateway's next commit")},
		{bucketpast.ErrLocked, exit.Forbidden, remedy.Planf("nothing was changed; with --drop-locked these versions leave the bucket, and holds keep their data until their dates")},
		{bucketpast.ErrExposes, exit.Forbidden, remedy.Planf("nothing was changed; first close the bucket's policy or ACL with an S3 client, or add --allow-exposure")},
		{bucketpast.ErrDeleted, exit.Failed, remedy.Planf("nothing was changed; first make the bucket with any S3 client, or rewind all of it")},
		{bucket.ErrUnfit, exit.Failed, remedy.Planf("nothing was changed; first change that setting with any S3 client, or rewind the whole bucket")},
		{bucketpast.ErrIncomplete, exit.Network, remedy.Planf("nothing was changed; wait until those nodes are up, or add --allow-incomplete")},
		{tablestore.ErrNoTable, exit.Failed, remedy.Planf("start a gateway, and make a bucket with any S3 client: %v", remedy.Command{"serve", "s3"})},
		{backuprun.ErrNoBuckets, exit.Config, remedy.Planf("%v prints the vault's version", remedy.Command{"vault", "show"})},
		{gateway.ErrAddress, exit.Usage, remedy.Planf("give HOST:PORT, such as --listen 127.0.0.1:9000")},
		{webpage.ErrAddress, exit.Usage, remedy.Planf("--admin takes only an address of this machine, such as 127.0.0.1:9001; for other machines, use --metrics-listen")},
		{gateway.ErrMonitor, exit.Usage, remedy.Planf("give a free port on an address of this machine, such as --metrics-listen :9002")},
		{gateway.ErrPlain, exit.Usage, remedy.Planf("add --tls-cert FILE and --tls-key FILE; behind a proxy that has TLS, add --external-url URL; in a network that you trust, add --plain-http")},
		{gateway.ErrListen, exit.Failed, remedy.Planf("stop the program that has the port, or choose another one, such as --listen 127.0.0.1:9010")},
		{gateway.ErrCertificate, exit.Config, remedy.Planf("give the certificate chain and its private key as PEM files")},
		{gateway.ErrOtherVersion, exit.Failed, remedy.Planf("restart the gateway with this program, and run the command again")},
		{gateway.ErrBrokenOff, exit.Network, remedy.Planf("part of the work may be done; run the same command again")},
		{gateway.ErrNotWritable, exit.Network, remedy.Planf("nothing was changed; %v says how many nodes answer", remedy.Command{"status"})},
		{table.ErrFull, exit.Full, remedy.Planf("%v; %v shows the quotas", situation.LargerOffer(situation.AskForSpace, "ask the operators for more space"), remedy.Command{"status"})},
		{table.ErrReadOnly, exit.NoRight, remedy.Plan{hintWriterForCommand()}},
		{table.ErrUnavailable, exit.Network, remedy.Planf("run the same command again when more nodes are up; %v says how many answer", remedy.Command{"status"})},
		{bucket.ErrNoBucket, exit.Failed, remedy.Planf("%v shows the buckets", remedy.Command{"bucket", "list"})},
		{dag.ErrNotCAR, exit.Usage, remedy.Planf("make a CAR with ipfs dag export CID > FILE.car; to store an ordinary file: %v", remedy.Command{"put", "FILE"})},
		{dag.ErrInvalid, exit.Integrity, remedy.Planf("get the data again from its source; this copy is damaged")},
		{dag.ErrIncomplete, exit.Failed, remedy.Planf("import a CAR that has the missing blocks: %v; the other blocks stay for a week", remedy.Command{"import", "car", "FILE"})},
		{dag.ErrUnsupported, exit.Failed, remedy.Planf("encode the data with a codec and a hash that are supported; it then has other CIDs")},
		{dag.ErrLimit, exit.Failed, remedy.Planf("split the data into smaller blocks, or into several roots")},
		{dag.ErrNoPath, exit.Failed, remedy.Planf("check the path; its names are case-sensitive")},
		{dag.ErrNotFile, exit.Failed, remedy.Planf("add the path of a file, or write the whole DAG: %v", remedy.Command{"export", "car", "CID"})},
		{gateway.ErrNoRoot, exit.Failed, remedy.Plan{hintPins()}},
		{ipfs.ErrNoPin, exit.Failed, remedy.Plan{hintPins()}},
		{ipfs.ErrNotKept, exit.Failed, remedy.Plan{hintPins()}},
		{ipfs.ErrNotPublished, exit.Failed, remedy.Plan{hintPins()}},
	}
}

// Explain gives a gateway's failure its exit code and hint.
func Explain(err error) error { return explain(err, hintTakeOver()) }

// ExplainTask is Explain for a command that writes buckets itself.
func ExplainTask(err error) error { return explain(err, hintWriterForCommand()) }

func explain(err error, otherWriter remedy.Remedy) error {
	if err == nil || errors.As(err, new(remedy.Error)) {
		return err
	}
	if errors.As(err, new(*gateway.RunningError)) {
		return exit.WithRemedy(err, exit.Busy,
			remedy.Stepf("use that gateway, or stop it first; one process serves S3 and IPFS if it has --ipfs-listen; to read beside it: %v",
				remedy.Command{"serve", "s3", "--read-only", "--listen", "127.0.0.1:9010"}))
	}
	for _, c := range causes(remedy.Plan{otherWriter}) {
		awaitsNodes := c.exit == exit.Network && !errors.Is(c.err, gateway.ErrBrokenOff)
		if errors.Is(err, c.err) && awaitsNodes {
			return exit.AwaitNodes(err, c.exit, remedy.Stepf("%v", c.hint))
		}
		if errors.Is(err, c.err) {
			return exit.WithRemedy(err, c.exit, c.hint...)
		}
	}
	return err
}
