// Package offsitecmd is holdfast offsite: it adds, updates, lists, removes and checks a vault's off-site copies.
package offsitecmd
