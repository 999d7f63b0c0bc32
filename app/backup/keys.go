package backup

import (
	"path/filepath"

	"holdfast/node/nodehost"
	"holdfast/p2p/network/pass"
	"holdfast/recovery/keptkit"
	"holdfast/snapshot/archiver"
	"holdfast/store/seats"
	"holdfast/vault/guardian"
	"holdfast/vault/local"
)

// KeyPlaces returns the absolute paths of this user's files and folders that hold secret keys. In a snapshot, they
// would give each of its readers this machine's rights in the network and in other vaults.
//
// SPEC: It leaves out the folders in which holdfast keeps keys, unless such a folder is itself named as a source.
func KeyPlaces(h local.Home) (places []string) {
	all := nodehost.Dirs()
	if h.Dir != "" {
		for _, name := range keyNames() {
			all = append(all, filepath.Join(h.Dir, name))
		}
	}
	for _, place := range all {
		if whole, err := filepath.Abs(place); err == nil && place != "" {
			places = append(places, whole)
		}
	}
	return places
}

// LogKeysFolder is the folder of a home with the keys to the buckets of its databases' logs.
const LogKeysFolder = "log-keys"

// keyNames returns the entries of a home that hold secret keys.
func keyNames() []string {
	return []string{
		keptkit.Dir(local.Home{}), filepath.Dir(guardian.StoreIn("").KeyPath()), seats.HomeDir(""),
		"operator.key", "vaults", "joining", "offsite", "invitations", pass.Folder, LogKeysFolder,
	}
}

// otherHomes describes the homes that this process does not use. Each may have the default folder of a node.
//
// SPEC: The same entries, and `node`, are left out of any other folder that has a profile at `vaults/NAME/profile`.
func otherHomes() archiver.Homes {
	return archiver.Homes{KeyNames: append(keyNames(), "node"), IsProfile: local.IsProfile}
}
