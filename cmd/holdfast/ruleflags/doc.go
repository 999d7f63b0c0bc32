// Package ruleflags has the flags for a vault's rules that setup and the vault commands share.
package ruleflags
