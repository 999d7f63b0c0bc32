package exit

import (
	"errors"
	"io/fs"
	"strings"
	"syscall"

	"holdfast/erasure"
	"holdfast/internal/remedy"
	"holdfast/internal/system/atomicfile"
	"holdfast/ledger"
	"holdfast/ledger/witness"
	"holdfast/node"
	"holdfast/node/drain"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
	"holdfast/node/policy"
	"holdfast/p2p"
	"holdfast/p2p/poll"
	"holdfast/p2p/shardrpc"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/store"
	"holdfast/store/disk"
	"holdfast/testnet"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/catalog"
	"holdfast/vault/charters"
	"holdfast/vault/deletion/incident"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/devices"
	"holdfast/vault/guardian"
	"holdfast/vault/holders"
	"holdfast/vault/local"
	"holdfast/vault/object"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
	"holdfast/vault/replica/lookup"
)

// cause says what to do about an error of the packages below. The error itself carries its kind.
type cause struct {
	Err  error
	Hint remedy.Plan
}

// Causes is looked through from the top: the first that an error wraps decides.
//
//nolint:funlen // it is one table
func Causes() []cause {
	return append(networkCauses(), []cause{
		{backuprun.ErrEmptyStream, words("check the command that produces the stream; --allow-empty stores an empty one")},
		{ErrCommand, remedy.Planf("the last good snapshot is still there: %v", remedy.Command{"snapshots"})},

		{identity.ErrNoCertificate, remedy.Planf("request one with %v, then install it with %v",
			remedy.Command{"node", "request", "--out", "node.req"}, remedy.Command{"node", "certificate", "FILE"})},
		{identity.ErrRequest, remedy.Planf("give the file that %v has written", remedy.Command{"node", "request"})},
		{identity.ErrCertificateFile, remedy.Planf("ask the operator again: %v", remedy.Command{"node", "request", "--out", "node.req"})},
		{policy.ErrRoster, words("correct the file that `roster` names: each operator once, with one key and one name")},
		{policy.ErrAllow, remedy.Planf("correct allow.toml, or remove it and use %v", remedy.Command{"node", "allow", "VAULT"})},
		{policy.ErrGrant, remedy.Planf("give the file that %v has written with the key of this node's operator", remedy.Command{"operator", "grant"})},
		{drain.ErrReceipt, words("copy the receipt from the node's folder again; this copy proves nothing")},
		{policy.ErrAway, words("give a time within the next 7 days")},
		{policy.ErrReason, words("give another --reason, or none")},

		{lookup.ErrWrongWords, words("check the words against the kit, or name the vault that they belong to")},
		{seal.ErrPhrase, words("check the words against the kit: 24 words of BIP-39's English list")},
		{local.ErrKit, words("give the recovery kit, or a file with nothing but the 24 words")},
		{guardian.ErrSecret, remedy.Planf("the vault's recovery secret is wrong: tell the guardians, and run %v", remedy.Command{"recover", "--phrase-file", "FILE"})},
		{guardian.ErrEnvelope, words("the share stored for this guardian is wrong: tell the owner and the other guardians")},
		{guardian.ErrKeyMode, words("chmod 600 the file")},
		{guardian.ErrKeyFile, remedy.Planf("give the file that %v has written, or a copy of it", remedy.Command{"guardian", "init"})},
		{guardian.ErrPublicFile, remedy.Planf("ask the guardian for the .pub file that %v has written", remedy.Command{"guardian", "init"})},
		{guardian.ErrThreshold, words("name at least two guardians, and a threshold from 2 to their number")},
		{guardian.ErrTwice, remedy.Planf("each guardian needs a different name and key: %v", remedy.Command{"guardian", "init", "--key", "FILE", "--name", "NAME"})},
		{guardian.ErrName, words("choose another name")},
		{guardian.ErrWrongKey, remedy.Planf("give the key of one of this vault's guardians, or name the vault that it belongs to: %v lists them", remedy.Command{"vault", "show"})},
		{guardian.ErrForeign, words("give shares of one vault: each file names the vault that it belongs to")},
		{guardian.ErrOtherSplit, words("the guardians have changed between these shares: give shares of the same set, or the guardians' keys; old disks know only the shares of their time")},
		{guardian.ErrDuplicate, words("give the shares of different guardians")},
		{guardian.ErrTooFew, words("ask another guardian: repeat --share for each")},
		{guardian.ErrShare, remedy.Planf("check the share for typing errors, or ask the guardian to run %v", remedy.Command{"guardian", "share", "show"})},
		{guardian.ErrNoSecret, remedy.Planf("this vault can only be recovered with its 24 words: %v", remedy.Command{"recover", "--phrase-file", "FILE"})},
		{devices.ErrUnnamed, remedy.Planf("name the vault by its ID: %v", remedy.Command{"recover", "VAULT", "--share", "FILE", "--share", "FILE", "--bootstrap", "ADDR"})},
		{replica.ErrOutrun, words("run the command again")},
		{lookup.ErrTwoChains, words("nothing was read or written; ask an operator that you know to be in the network today for its fingerprint, " +
			"and repeat this command with --current-operator FINGERPRINT")},
		{lookup.ErrManyVaults, remedy.Planf("name one of them: %v, or --vault VAULT with other commands", remedy.Command{"recover", "VAULT", "--phrase-file", "KIT"})},
		{catalog.ErrTagsUnknown, remedy.Plan{
			remedy.Stepf("use a device that has the vault's newest key"),
			remedy.Stepf("%v gives it up", remedy.Command{"forget", "RECORD", "--apply"}).When("if no device can read the record"),
		}},
		{backuprun.ErrTagLimit, words("use fewer or shorter tags")},
		{backuprun.ErrTagsOverruled, remedy.Planf("%v shows that time; run the same command after it", remedy.Command{"tag", "--log"})},
		{catalog.ErrIllSealed, remedy.Plan{
			remedy.Stepf("choose another snapshot: %v", remedy.Command{"snapshots"}),
			remedy.Stepf("%v removes this one", remedy.Command{"forget", "SNAP", "--apply"}),
		}},
		{catalog.ErrOlderKeys, remedy.Planf("recover the vault on this machine again, under another name: %v", remedy.Command{"recover", "--name", "NAME", "--phrase-file", "FILE"})},
		{catalog.ErrForeign, remedy.Plan{
			remedy.Stepf("%v lists the IDs", remedy.Command{"snapshots"}),
			remedy.Stepf("revoke this device").When("if the key may be stolen"),
		}},
		{catalog.ErrOriginalClosed, remedy.Planf("the replacement may lack files; to take it anyway, name its ID; %v lists the others", remedy.Command{"snapshots"})},
		{catalog.ErrManyCarriedMatch, remedy.Planf("add --host, or name a snapshot by its ID; %v lists them", remedy.Command{"snapshots"})},
		{catalog.ErrManyDevicesMatch, remedy.Planf("run the same command with --device and one of these names; %v lists their snapshots", remedy.Command{"snapshots"})},
		{catalog.ErrOnlyPartial, remedy.Planf("to restore one, give its ID from %v; to finish the newest, run the same backup command again", remedy.Command{"snapshots"})},
		{catalog.ErrOnlyBuckets, remedy.Plan{
			remedy.Stepf("%v names them", remedy.Command{"bucket", "list"}),
			remedy.Stepf("to restore one: %v", remedy.Command{"restore", "--bucket", "NAME", "--target", "DIR"}),
		}},
		{catalog.ErrNoSnapshot, remedy.Planf("list the snapshots with %v", remedy.Command{"snapshots"})},
		{backuprun.ErrTooManyObjects, remedy.Planf("store them in several runs, or as files: %v", remedy.Command{"backup", "FOLDER"})},
		{catalog.ErrManyPaths, words("give --path one of the two in full")},
		{catalog.ErrManySnapshots, words("give more digits of the ID")},
		{local.ErrAmbiguous, words("choose one with --vault")},
		{local.ErrNoVault, remedy.Planf("list this machine's vaults with %v; add one with vault create, vault join or recover", remedy.Command{"vault", "list"})},
		{local.ErrFileExists, words(hintUsage)},
		{local.ErrOneFile, words(hintUsage)},
		{local.ErrExists, words("choose another name (with --name for join and recover)")},
		{local.ErrName, words("choose another name")},
		{vault.ErrDeclined, words("no vault was created; to choose the operators, use --operators FILE")},
		{requests.ErrNoRequest, remedy.Planf("list the requests with %v", remedy.Command{"release", "list", "--all"})},
		{requests.ErrManyRequests, remedy.Planf("give more digits of the request's ID; %v lists whole IDs", remedy.Command{"guardian", "requests", "--json"})},
		{requests.ErrShortID, remedy.Planf("ask the person who made the request to check it with %v, and to send you its whole ID", remedy.Command{"release", "show", "REQUEST"})},
		{requests.ErrNothingReleased, remedy.Planf("to stop a request that has not been carried out: %v", remedy.Command{"release", "veto", "REQUEST"})},
		{requests.ErrCarriedOut, remedy.Planf("until the trash period ends, run %v, or %v", remedy.Command{"release", "undo", "REQUEST"}, remedy.Command{"guardian", "undo", "REQUEST"})},
		{requests.ErrOwnersVeto, remedy.Planf("veto it as the owner: %v", remedy.Command{"release", "veto", "REQUEST", "--phrase-file", "FILE"})},
		{requests.ErrNoSay, words("use a guardian's key (--key FILE); in a vault without guardians, the owner and devices with full rights can veto")},
		{backuprun.ErrReleased, words("no snapshot was made; the same command sends it all again")},
		{ledger.ErrVetoed, remedy.Planf("it was vetoed: %v; only a new request can pass", remedy.Command{"release", "show", "REQUEST"})},
		{ledger.ErrSettled, remedy.Planf("the request failed; %v says why, and only a new one can pass", remedy.Command{"release", "show", "REQUEST"})},
		{ledger.ErrNotPassed, remedy.Planf("%v says what is missing, and until when", remedy.Command{"release", "show", "REQUEST"})},
		{charters.ErrEarlyReleases, words("nothing was changed; run the same command again then")},
		{ledger.ErrRetention, remedy.Planf("nothing can be deleted during the retention period; %v prints its length", remedy.Command{"vault", "show"})},
		{ledger.ErrNotFree, remedy.Planf("other snapshots still need this data; %v lists them", remedy.Command{"snapshots"})},
		{ledger.ErrClockDoubt, remedy.Planf("nodes with an unreliable clock refuse deletions; ask their operators to run %v", remedy.Command{"node", "status", "--dir", "DIR"})},
		{requests.ErrNotInTrash, remedy.Planf("%v shows what can be brought back", remedy.Command{"trash", "list"})},
		{requests.ErrStillDeleted, words("run the same command again when more operators answer")},
		{ledger.ErrTooLate, words("the trash period has ended, and the data cannot be brought back")},

		{local.ErrBusy, words("wait until it has finished, or add --retry-lock 2h to wait up to two hours")},
		{replica.ErrNoRight, remedy.Planf("use a device that has the right, or enrol this machine again: %v", remedy.Command{"vault", "join", "--name", "NAME", "--phrase-file", "KIT"})},
		{local.ErrArmour, remedy.Planf("give the file that %v, or vault device add, has written", remedy.Command{"vault", "join", "--request", "FILE"})},
		{local.ErrNotInvited, remedy.Planf("use it on the machine that wrote the request, or write a new one here: %v", remedy.Command{"vault", "join", "--request", "FILE"})},
		{devices.ErrMismatch, words("get the file from the vault's owner again")},
		{devices.ErrNotEnrolled, remedy.Planf("ask the owner to add this machine again: %v", remedy.Command{"vault", "device", "add", "FILE", "--rights", "RIGHTS", "--phrase-file", "KIT"})},
		{charters.ErrOldServer, remedy.Planf("the rebuilt server keeps the vote, so ask its operator to stop the old one for good. Only if the rebuilt one is gone, the operator certifies the old one again, and you repeat this command: %v",
			remedy.Command{"operator", "certify", "--key", "FILE", "--dir", "DIR"})},
		{charters.ErrNoneRenewed, remedy.Planf("nothing was changed; check these nodes, or replace them: %v. If you need new rules for another reason, use --rotate instead of --renew",
			remedy.Command{"vault", "change", "--replace", "OLD=NEW", "--phrase-file", "KIT"})},
		{charters.ErrNotRenewed, remedy.Planf("the other operators are back; check these nodes and run the same command again, or: %v",
			remedy.Command{"vault", "change", "--replace", "OLD=NEW", "--phrase-file", "KIT"})},
		{charters.ErrWaits, remedy.Planf("run the same command again when the request has passed; guardians, if any, approve or veto it: %v",
			remedy.Command{"guardian", "approve", "REQUEST"})},
		{devices.ErrNotRotated, words("run the same command again when more operators are up")},
		{devices.ErrNoGateways, remedy.Planf("upgrade the vault, then repeat this command: %v", remedy.Command{"vault", "change", "--upgrade", "--phrase-file", "KIT"})},
		{charters.ErrUnguarded, remedy.Plan{
			remedy.Stepf("appoint guardians first: invite two or more with %v, then: %v",
				remedy.Command{"guardian", "invite", "NAME"}, remedy.Command{"vault", "change", "--add-guardian", "NAME", "--add-guardian", "NAME", "--phrase-file", "KIT"}),
			remedy.Stepf("a new vault needs neither guardians nor a wait: %v", remedy.Command{"vault", "move"}),
		}},
		{holders.ErrNoBackups, remedy.Planf("stored data can be restored; to allow backups again, the owner changes the code: %v", remedy.Command{"vault", "change", "--phrase-file", "KIT"})},
		{holders.ErrCode, words("name one of the codes that are possible, or leave out --code")},
		{ledger.ErrSetting, words("choose a shorter time: with this one no request could ever pass")},
		{charters.ErrNoMember, remedy.Planf("%v lists the operators that vote; for one that only stores data, use --remove-operator", remedy.Command{"vault", "show"})},
		{charters.ErrNoHolder, remedy.Planf("%v lists the operators", remedy.Command{"vault", "show"})},
		{charters.ErrManyOperators, remedy.Planf("name the operator by its public key: %v lists those of the vault, and %v shows that of a node",
			remedy.Command{"vault", "show"}, remedy.Command{"node", "status", "--dir", "DIR"})},
		{charters.ErrNoOperator, remedy.Planf("name the operator by its public key: %v lists those of the vault, and %v shows that of a node",
			remedy.Command{"vault", "show"}, remedy.Command{"node", "status", "--dir", "DIR"})},
		{ledger.ErrLowers, remedy.Planf("request the change first: %v, with its flags", remedy.Command{"vault", "change", "--phrase-file", "KIT"})},
		{history.ErrNoDevice, remedy.Planf("%v shows them", remedy.Command{"vault", "device", "list"})},
		{charters.ErrOtherChange, words("complete the request without other flags, then make the other change")},
		{history.ErrManyDevices, remedy.Planf("name it by the ID that %v shows", remedy.Command{"vault", "device", "list"})},
		{catalog.ErrIntegrity, remedy.Planf("run %v", remedy.Command{"check", "--read-data"})},
		{replica.ErrOtherHead, words("keep this message and tell the operators; to accept their history instead, rename the file `heads` beside the vault's profile, and keep it as evidence")},
		{poll.ErrFork, remedy.Planf("two conflicting histories are signed by the same operator; keep this message and check that operator: %v", remedy.Command{"status"})},
		{local.ErrProfile, remedy.Planf("run %v or %v again, with --phrase-file KIT and another --name", remedy.Command{"recover"}, remedy.Command{"vault", "join"})},

		{snapshot.ErrNoSource, words("check the paths and their permissions; no snapshot was made")},
		{snapshot.ErrNotFound, remedy.Planf("%v shows what is in it", remedy.Command{"ls", "SNAP"})},
		{snapshot.ErrDeleteAround, words("the content of PATH is restored directly into --target: to restore it in place, give the same folder for both")},
		{snapshot.ErrTargetLink, words("remove the link, or restore that host's snapshots by ID with the link as --target")},
		{vault.ErrDatabaseInUse, words("stop the program and run the same command again, or leave the database out with --exclude")},
		{snapshot.ErrFull, words("free disk space and run the same command again; it continues, and begins unfinished files anew")},

		remedied(object.ErrFull),
		remedied(holders.ErrNoRoom),
		remedied(holders.ErrLeaving),
		remedied(object.ErrTooFewHolders),
		{object.ErrLost, remedy.Planf("other snapshots may be intact: %v lists what is lost", remedy.Command{"check"})},
		remedied(object.ErrOutOfReach),
		{object.ErrIllCoded, words("restore from another snapshot, and check the device that wrote this one")},
		{object.ErrUnreadable, words("restore from another snapshot")},
		remedied(object.ErrUnknownChunk),

		{charters.ErrBeyondRescue, remedy.Planf("%v carries everything into a new vault", remedy.Command{"vault", "move"})},
		remedied(replica.ErrVotesLost),
		remedied(charters.ErrUnfinished),
		remedied(ledger.ErrFrozen),
		{holders.ErrCertificates, remedy.Planf("stored data can be restored; %v", hintRenewCertificates())},
		remedied(poll.ErrTooFewNodes),
		remedied(poll.ErrNoQuorum),
		remedied(poll.ErrUnsure),
		{poll.ErrNetwork, remedy.Plan{hintNoNode()}},
		{p2p.ErrUnreachable, remedy.Plan{hintNoNode()}},
		{p2p.ErrConfig, words("correct the addresses or the name of the network")},
		{p2p.ErrNetwork, words("the node belongs to another network: check --network")},

		{incident.ErrNotExport, remedy.Planf("give the file that %v has written; a newer one may need a newer holdfast", remedy.Command{"incident", "export"})},
		{incident.ErrFalse, words("ask the sender for the file as it was exported; this copy proves nothing")},
		{incident.ErrUnsealed, words("ask for a new export, made while more operators are up")},
		{ledger.ErrNotProof, remedy.Planf("give a file that %v has written; a newer one may need a newer holdfast", remedy.Command{"receipt"})},
		{ledger.ErrProof, words("ask the sender for the file again; this copy proves nothing")},
		{witness.ErrProof, words("ask the sender for the checkpoint again; the receipt may still verify without --checkpoint")},
		remedied(shardrpc.ErrQuota),
		{ledger.ErrRevoked, remedy.Planf("the owner has revoked this device; to join as a new one: %v", remedy.Command{"vault", "join", "--request", "FILE", "--name", "NAME"})},
		{shardrpc.ErrRevoked, remedy.Planf("the owner has revoked this device; to join as a new one: %v", remedy.Command{"vault", "join", "--request", "FILE", "--name", "NAME"})},
		{nodeconfig.ErrNoVolume, remedy.Planf("%v shows the volumes", remedy.Command{"node", "volume", "list"})},
		{nodeconfig.ErrVolumeTaken, remedy.Planf("%v shows the volumes; choose another --name", remedy.Command{"node", "volume", "list"})},
		remedied(nodeconfig.ErrMainVolume),
		remedied(nodeconfig.ErrVolumeHolds),
		remedied(nodeconfig.ErrVolumeAway),
		{nodeconfig.ErrVolumeThere, remedy.Planf("--lost is only for a missing disk; empty this one with %v", remedy.Command{"node", "volume", "drain", "NAME"})},
		{nodeconfig.ErrNowhereToMove, remedy.Planf("add a volume first: %v", remedy.Command{"node", "volume", "add", "PATH", "--size", "SIZE"})},
		{nodeconfig.ErrNotEmpty, words("name an empty folder, such as the mount point of a new disk")},
		{disk.ErrVolumeExists, words("name an empty folder; another node's volume cannot be reused")},
		{store.ErrFull, words("offer more with --capacity")},
		remedied(store.ErrPaused),
		{ledger.ErrExpired, remedy.Plan{
			remedy.Stepf("compare this machine's clock with another one"),
			remedy.Stepf("the node's operator renews its certificate: %v", remedy.Command{"operator", "certify", "--key", "FILE", "--dir", "DIR"}).When("if it is right"),
		}},
		{atomicfile.ErrNotFile, words("name a regular file; to write to a device or pipe, redirect standard output with >")},
		{syscall.ENOSPC, words("free space on this machine's disk; the cache can be deleted at any time")},
		{syscall.EROFS, words("set HOLDFAST_HOME and HOLDFAST_CACHE to writable folders")},
		{fs.ErrPermission, words("check the owner and permissions of that path; HOLDFAST_HOME and HOLDFAST_CACHE set the folders that holdfast uses")},
		{erasure.ErrCode, words("choose a code K/N with K at most N/2, such as 4/8")},

		{identity.ErrNodeExists, words("name an empty folder")},
		{identity.ErrVolumeInUse, remedy.Planf("--new-volume is only for a lost volume; start the node with %v", remedy.Command{"node", "run"})},
		{nodeconfig.ErrNoNode, remedy.Planf("%v makes one from an invitation, and %v begins a network; or name another folder with --dir",
			remedy.Command{"network", "join", "CODE", "--offer", "SIZE"}, remedy.Command{"network", "create"})},
		{nodeconfig.ErrRunning, words("stop the node first, or wait until it has stopped")},
		{identity.ErrUnfinished, remedy.Planf("repeat what was interrupted: %v", remedy.Command{"node", "resume", "--new-volume", "--operator", "FILE"})},
		{node.ErrNotRunning, remedy.Planf("start it with %v", remedy.Command{"node", "run"})},
		{node.ErrSilent, words("the node may be suspended or overloaded: check its process and its log")},
		{identity.ErrName, words("choose another name")},
		{identity.ErrKeyFile, words("name a key file of the right kind")},
		{identity.ErrNotSaved, remedy.Planf("name the file that %v has written", remedy.Command{"node", "save-keys"})},
		{identity.ErrSavedDamaged, words("use another copy of the file; if the node still exists, save its keys again")},
		{identity.ErrKeyMode, words("chmod 600 the file")},
		{nodeconfig.ErrConfig, words("correct node.toml")},

		{testnet.ErrConfig, remedy.Planf("see %v", remedy.Command{"testnet", "up", "--help"})},
		{testnet.ErrExists, remedy.Planf("name another folder, or run %v and remove its folder", remedy.Command{"testnet", "down"})},
		{testnet.ErrNoNetwork, remedy.Planf("start one with %v", remedy.Command{"testnet", "up", "--dir", "DIR"})},
		{testnet.ErrNoNode, remedy.Planf("%v lists the nodes", remedy.Command{"testnet", "status"})},
		{testnet.ErrHarm, words("use kill, stop, wipe, corrupt or fill")},
		{testnet.ErrNotReady, words("see node.log in the node's folder")},
		{testnet.ErrDiffers, words("this is a bug: keep the folder and tell the maintainers")},
	}...)
}

// unknownCommand reads cobra's word for a command that there is not: in one line, and what
// it takes for meant.
func unknownCommand(err error) (message, similar string, ok bool) {
	message, rest, _ := strings.Cut(err.Error(), "\n")
	if _, list, found := strings.Cut(rest, "Did you mean this?"); found {
		similar = "did you mean " + strings.Join(strings.Fields(list), " or ") + "? "
	}
	return message, similar, strings.HasPrefix(message, "unknown command")
}

var ErrCommand = errors.New("the command failed; no snapshot was made")

func hintRenewCertificates() remedy.Remedy {
	return remedy.Stepf("each of these operators runs, on the running node: %v", remedy.Command{"operator", "certify", "--key", "FILE", "--dir", "DIR"})
}

func IsLost(err error) bool { return errors.Is(err, object.ErrLost) }

func hintNoNode() remedy.Remedy {
	return remedy.Stepf("check this machine's connection, and that the nodes are up; if they have moved or were replaced, ask an operator for a line, and run: %v",
		remedy.Command{"network", "mend", "LINE"})
}
