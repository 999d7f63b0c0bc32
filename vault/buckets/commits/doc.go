// Package commits reads a vault's bucket commits through an open replica: which there are, their manifests, and
// the rows of their segments. It does not know what a manifest or a row means, and it adds nothing to the vault.
// It stands on vault/replica and vault/object, and on neither vault nor vault/catalog, so both can use it.
package commits
