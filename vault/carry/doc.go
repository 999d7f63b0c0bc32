// Package carry makes snapshots of existing ones: without some files, or in a second vault. It deletes
// nothing: it only says which snapshots have a verified replacement. It stands on a vault's Session.
package carry
