package exit

import (
	"errors"
	"io/fs"
	"strings"
	"syscall"

	"holdfast/erasure"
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
	Hint string
}

// Causes is looked through from the top: the first that an error wraps decides.
//
//nolint:funlen // it is one table
func Causes() []cause {
	return append(networkCauses(), []cause{
		{backuprun.ErrEmptyStream, "check the command that produces the stream; --allow-empty stores an empty one"},
		{ErrCommand, "the last good snapshot is still there: holdfast snapshots"},

		{identity.ErrNoCertificate, "request one with holdfast node request --out node.req, then install it with holdfast node certificate FILE"},
		{identity.ErrRequest, "give the file that holdfast node request has written"},
		{identity.ErrCertificateFile, "ask the operator again: holdfast node request --out node.req"},
		{policy.ErrRoster, "correct the file that `roster` names: each operator once, with one key and one name"},
		{policy.ErrAllow, "correct allow.toml, or remove it and use holdfast node allow VAULT"},
		{policy.ErrGrant, "give the file that holdfast operator grant has written with the key of this node's operator"},
		{drain.ErrReceipt, "copy the receipt from the node's folder again; this copy proves nothing"},
		{policy.ErrAway, "give a time within the next 7 days"},
		{policy.ErrReason, "give another --reason, or none"},

		{lookup.ErrWrongWords, "check the words against the kit, or name the vault that they belong to"},
		{seal.ErrPhrase, "check the words against the kit: 24 words of BIP-39's English list"},
		{local.ErrKit, "give the recovery kit, or a file with nothing but the 24 words"},
		{guardian.ErrSecret, "the vault's recovery secret is wrong: tell the guardians, and run holdfast recover --phrase-file FILE"},
		{guardian.ErrEnvelope, "the share stored for this guardian is wrong: tell the owner and the other guardians"},
		{guardian.ErrKeyMode, "chmod 600 the file"},
		{guardian.ErrKeyFile, "give the file that holdfast guardian init has written, or a copy of it"},
		{guardian.ErrPublicFile, "ask the guardian for the .pub file that holdfast guardian init has written"},
		{guardian.ErrThreshold, "name at least two guardians, and a threshold from 2 to their number"},
		{guardian.ErrTwice, "each guardian needs a different name and key: holdfast guardian init --key FILE --name NAME"},
		{guardian.ErrName, "choose another name"},
		{guardian.ErrWrongKey, "give the key of one of this vault's guardians, or name the vault that it belongs to: holdfast vault show lists them"},
		{guardian.ErrForeign, "give shares of one vault: each file names the vault that it belongs to"},
		{guardian.ErrOtherSplit, "the guardians have changed between these shares: give shares of the same set, or the guardians' keys; old disks know only the shares of their time"},
		{guardian.ErrDuplicate, "give the shares of different guardians"},
		{guardian.ErrTooFew, "ask another guardian: repeat --share for each"},
		{guardian.ErrShare, "check the share for typing errors, or ask the guardian to run holdfast guardian share show"},
		{guardian.ErrNoSecret, "this vault can only be recovered with its 24 words: holdfast recover --phrase-file FILE"},
		{devices.ErrUnnamed, "name the vault by its ID: holdfast recover VAULT --share FILE --share FILE --bootstrap ADDR"},
		{replica.ErrOutrun, "run the command again"},
		{lookup.ErrTwoChains, "nothing was read or written; ask an operator that you know to be in the network today for its fingerprint, " +
			"and repeat this command with --current-operator FINGERPRINT"},
		{lookup.ErrManyVaults, "name one of them: holdfast recover VAULT --phrase-file KIT, or --vault VAULT with other commands"},
		{catalog.ErrTagsUnknown, "use a device that has the vault's newest key; if no device can read the record, holdfast forget RECORD --apply gives it up"},
		{backuprun.ErrTagLimit, "use fewer or shorter tags"},
		{backuprun.ErrTagsOverruled, "holdfast tag --log shows that time; run the same command after it"},
		{catalog.ErrIllSealed, "choose another snapshot: holdfast snapshots; holdfast forget SNAP --apply removes this one"},
		{catalog.ErrOlderKeys, "recover the vault on this machine again, under another name: holdfast recover --name NAME --phrase-file FILE"},
		{catalog.ErrForeign, "holdfast snapshots lists the IDs; if the key may be stolen, revoke this device"},
		{catalog.ErrOriginalClosed, "the replacement may lack files; to take it anyway, name its ID; holdfast snapshots lists the others"},
		{catalog.ErrManyCarriedMatch, "add --host, or name a snapshot by its ID; holdfast snapshots lists them"},
		{catalog.ErrManyDevicesMatch, "run the same command with --device and one of these names; holdfast snapshots lists their snapshots"},
		{catalog.ErrOnlyPartial, "to restore one, give its ID from holdfast snapshots; to finish the newest, run the same backup command again"},
		{catalog.ErrOnlyBuckets, "holdfast bucket list names them; to restore one: holdfast restore --bucket NAME --target DIR"},
		{catalog.ErrNoSnapshot, "list the snapshots with holdfast snapshots"},
		{backuprun.ErrTooManyObjects, "store them in several runs, or as files: holdfast backup FOLDER"},
		{catalog.ErrManyPaths, "give --path one of the two in full"},
		{catalog.ErrManySnapshots, "give more digits of the ID"},
		{local.ErrAmbiguous, "choose one with --vault"},
		{local.ErrNoVault, "list this machine's vaults with holdfast vault list; add one with vault create, vault join or recover"},
		{local.ErrFileExists, hintUsage},
		{local.ErrOneFile, hintUsage},
		{local.ErrExists, "choose another name (with --name for join and recover)"},
		{local.ErrName, "choose another name"},
		{vault.ErrDeclined, "no vault was created; to choose the operators, use --operators FILE"},
		{requests.ErrNoRequest, "list the requests with holdfast release list --all"},
		{requests.ErrManyRequests, "give more digits of the request's ID; holdfast guardian requests --json lists whole IDs"},
		{requests.ErrShortID, "ask the person who made the request to check it with holdfast release show REQUEST, and to send you its whole ID"},
		{requests.ErrNothingReleased, "to stop a request that has not been carried out: holdfast release veto REQUEST"},
		{requests.ErrCarriedOut, "until the trash period ends, run holdfast release undo REQUEST, or holdfast guardian undo REQUEST"},
		{requests.ErrOwnersVeto, "veto it as the owner: holdfast release veto REQUEST --phrase-file FILE"},
		{requests.ErrNoSay, "use a guardian's key (--key FILE); in a vault without guardians, the owner and devices with full rights can veto"},
		{backuprun.ErrReleased, "no snapshot was made; the same command sends it all again"},
		{ledger.ErrVetoed, "it was vetoed: holdfast release show REQUEST; only a new request can pass"},
		{ledger.ErrSettled, "the request failed; holdfast release show REQUEST says why, and only a new one can pass"},
		{ledger.ErrNotPassed, "holdfast release show REQUEST says what is missing, and until when"},
		{charters.ErrEarlyReleases, "nothing was changed; run the same command again then"},
		{ledger.ErrRetention, "nothing can be deleted during the retention period; holdfast vault show prints its length"},
		{ledger.ErrNotFree, "other snapshots still need this data; holdfast snapshots lists them"},
		{ledger.ErrClockDoubt, "nodes with an unreliable clock refuse deletions; ask their operators to run holdfast node status --dir DIR"},
		{requests.ErrNotInTrash, "holdfast trash list shows what can be brought back"},
		{requests.ErrStillDeleted, "run the same command again when more operators answer"},
		{ledger.ErrTooLate, "the trash period has ended, and the data cannot be brought back"},

		{local.ErrBusy, "wait until it has finished, or add --retry-lock 2h to wait up to two hours"},
		{replica.ErrNoRight, "use a device that has the right, or enrol this machine again: holdfast vault join --name NAME --phrase-file KIT"},
		{local.ErrArmour, "give the file that holdfast vault join --request FILE, or vault device add, has written"},
		{local.ErrNotInvited, "use it on the machine that wrote the request, or write a new one here: holdfast vault join --request FILE"},
		{devices.ErrMismatch, "get the file from the vault's owner again"},
		{devices.ErrNotEnrolled, "ask the owner to add this machine again: holdfast vault device add FILE --rights RIGHTS --phrase-file KIT"},
		{charters.ErrOldServer, "the rebuilt server keeps the vote, so ask its operator to stop the old one for good. " +
			"Only if the rebuilt one is gone, the operator certifies the old one again, and you repeat this command: holdfast operator certify --key FILE --dir DIR"},
		{charters.ErrNoneRenewed, "nothing was changed; check these nodes, or replace them: holdfast vault change --replace OLD=NEW --phrase-file KIT. If you need new rules for another reason, use --rotate instead of --renew"},
		{charters.ErrNotRenewed, "the other operators are back; check these nodes and run the same command again, or: holdfast vault change --replace OLD=NEW --phrase-file KIT"},
		{charters.ErrWaits, "run the same command again when the request has passed; guardians, if any, approve or veto it: holdfast guardian approve REQUEST"},
		{devices.ErrNotRotated, "run the same command again when more operators are up"},
		{devices.ErrNoGateways, "upgrade the vault, then repeat this command: holdfast vault change --upgrade --phrase-file KIT"},
		{charters.ErrUnguarded, "appoint guardians first: invite two or more with holdfast guardian invite NAME, then: holdfast vault change --add-guardian NAME --add-guardian NAME --phrase-file KIT" +
			"; a new vault needs neither guardians nor a wait: holdfast vault move"},
		{holders.ErrNoBackups, "stored data can be restored; to allow backups again, the owner changes the code: holdfast vault change --phrase-file KIT"},
		{holders.ErrCode, "name one of the codes that are possible, or leave out --code"},
		{ledger.ErrSetting, "choose a shorter time: with this one no request could ever pass"},
		{charters.ErrNoMember, "holdfast vault show lists the operators that vote; for one that only stores data, use --remove-operator"},
		{charters.ErrNoHolder, "holdfast vault show lists the operators"},
		{charters.ErrManyOperators, "name the operator by its public key: holdfast vault show lists those of the vault, and holdfast node status --dir DIR shows that of a node"},
		{charters.ErrNoOperator, "name the operator by its public key: holdfast vault show lists those of the vault, and holdfast node status --dir DIR shows that of a node"},
		{ledger.ErrLowers, "request the change first: holdfast vault change --phrase-file KIT, with its flags"},
		{history.ErrNoDevice, "holdfast vault device list shows them"},
		{charters.ErrOtherChange, "complete the request without other flags, then make the other change"},
		{history.ErrManyDevices, "name it by the ID that holdfast vault device list shows"},
		{catalog.ErrIntegrity, "run holdfast check --read-data"},
		{replica.ErrOtherHead, "keep this message and tell the operators; to accept their history instead, rename the file `heads` beside the vault's profile, and keep it as evidence"},
		{poll.ErrFork, "two conflicting histories are signed by the same operator; keep this message and check that operator: holdfast status"},
		{local.ErrProfile, "run holdfast recover or holdfast vault join again, with --phrase-file KIT and another --name"},

		{snapshot.ErrNoSource, "check the paths and their permissions; no snapshot was made"},
		{snapshot.ErrNotFound, "holdfast ls SNAP shows what is in it"},
		{snapshot.ErrDeleteAround, "the content of PATH is restored directly into --target: to restore it in place, give the same folder for both"},
		{snapshot.ErrTargetLink, "remove the link, or restore that host's snapshots by ID with the link as --target"},
		{vault.ErrDatabaseInUse, "stop the program and run the same command again, or leave the database out with --exclude"},
		{snapshot.ErrFull, "free disk space and run the same command again; it continues, and begins unfinished files anew"},

		remedied(object.ErrFull),
		remedied(holders.ErrNoRoom),
		remedied(object.ErrTooFewHolders),
		{object.ErrLost, "other snapshots may be intact: holdfast check lists what is lost"},
		remedied(object.ErrOutOfReach),
		{object.ErrIllCoded, "restore from another snapshot, and check the device that wrote this one"},
		{object.ErrUnreadable, "restore from another snapshot"},
		remedied(object.ErrUnknownChunk),

		{charters.ErrBeyondRescue, "holdfast vault move carries everything into a new vault"},
		remedied(replica.ErrVotesLost),
		remedied(charters.ErrUnfinished),
		remedied(ledger.ErrFrozen),
		{holders.ErrCertificates, "stored data can be restored; " + hintRenewCertificates},
		remedied(poll.ErrTooFewNodes),
		remedied(poll.ErrNoQuorum),
		remedied(poll.ErrUnsure),
		{poll.ErrNetwork, hintNoNode},
		{p2p.ErrUnreachable, hintNoNode},
		{p2p.ErrConfig, "correct the addresses or the name of the network"},
		{p2p.ErrNetwork, "the node belongs to another network: check --network"},

		{incident.ErrNotExport, "give the file that holdfast incident export has written; a newer one may need a newer holdfast"},
		{incident.ErrFalse, "ask the sender for the file as it was exported; this copy proves nothing"},
		{incident.ErrUnsealed, "ask for a new export, made while more operators are up"},
		{ledger.ErrNotProof, "give a file that holdfast receipt has written; a newer one may need a newer holdfast"},
		{ledger.ErrProof, "ask the sender for the file again; this copy proves nothing"},
		{witness.ErrProof, "ask the sender for the checkpoint again; the receipt may still verify without --checkpoint"},
		remedied(shardrpc.ErrQuota),
		{ledger.ErrRevoked, "the owner has revoked this device; to join as a new one: holdfast vault join --request FILE --name NAME"},
		{shardrpc.ErrRevoked, "the owner has revoked this device; to join as a new one: holdfast vault join --request FILE --name NAME"},
		{nodeconfig.ErrNoVolume, "holdfast node volume list shows the volumes"},
		{nodeconfig.ErrVolumeTaken, "holdfast node volume list shows the volumes; choose another --name"},
		remedied(nodeconfig.ErrMainVolume),
		remedied(nodeconfig.ErrVolumeHolds),
		remedied(nodeconfig.ErrVolumeAway),
		{nodeconfig.ErrVolumeThere, "--lost is only for a missing disk; empty this one with holdfast node volume drain NAME"},
		{nodeconfig.ErrNowhereToMove, "add a volume first: holdfast node volume add PATH --size SIZE"},
		{nodeconfig.ErrNotEmpty, "name an empty folder, such as the mount point of a new disk"},
		{disk.ErrVolumeExists, "name an empty folder; another node's volume cannot be reused"},
		{store.ErrFull, "offer more with --capacity"},
		remedied(store.ErrPaused),
		{ledger.ErrExpired, "compare this machine's clock with another one; if it is right, the node's operator renews its certificate: holdfast operator certify --key FILE --dir DIR"},
		{atomicfile.ErrNotFile, "name a regular file; to write to a device or pipe, redirect standard output with >"},
		{syscall.ENOSPC, "free space on this machine's disk; the cache can be deleted at any time"},
		{syscall.EROFS, "set HOLDFAST_HOME and HOLDFAST_CACHE to writable folders"},
		{fs.ErrPermission, "check the owner and permissions of that path; HOLDFAST_HOME and HOLDFAST_CACHE set the folders that holdfast uses"},
		{erasure.ErrCode, "choose a code K/N with K at most N/2, such as 4/8"},

		{identity.ErrNodeExists, "name an empty folder"},
		{identity.ErrVolumeInUse, "--new-volume is only for a lost volume; start the node with holdfast node run"},
		{nodeconfig.ErrNoNode, "holdfast network join CODE --offer SIZE makes one from an invitation, and holdfast network create begins a network; or name another folder with --dir"},
		{nodeconfig.ErrRunning, "stop the node first, or wait until it has stopped"},
		{identity.ErrUnfinished, "repeat what was interrupted: holdfast node resume --new-volume --operator FILE"},
		{node.ErrNotRunning, "start it with holdfast node run"},
		{node.ErrSilent, "the node may be suspended or overloaded: check its process and its log"},
		{identity.ErrName, "choose another name"},
		{identity.ErrKeyFile, "name a key file of the right kind"},
		{identity.ErrNotSaved, "name the file that holdfast node save-keys has written"},
		{identity.ErrSavedDamaged, "use another copy of the file; if the node still exists, save its keys again"},
		{identity.ErrKeyMode, "chmod 600 the file"},
		{nodeconfig.ErrConfig, "correct node.toml"},

		{testnet.ErrConfig, "see holdfast testnet up --help"},
		{testnet.ErrExists, "name another folder, or run holdfast testnet down and remove its folder"},
		{testnet.ErrNoNetwork, "start one with holdfast testnet up --dir DIR"},
		{testnet.ErrNoNode, "holdfast testnet status lists the nodes"},
		{testnet.ErrHarm, "use kill, stop, wipe, corrupt or fill"},
		{testnet.ErrNotReady, "see node.log in the node's folder"},
		{testnet.ErrDiffers, "this is a bug: keep the folder and tell the maintainers"},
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

const hintRenewCertificates = "each of these operators runs, on the running node: holdfast operator certify --key FILE --dir DIR"

func IsLost(err error) bool { return errors.Is(err, object.ErrLost) }

const hintNoNode = "check this machine's connection, and that the nodes are up; if one has a new address, ask its operator for a line, " +
	"and run: holdfast network mend LINE"
