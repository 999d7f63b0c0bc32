// Package doctor looks for what endangers backups on a merchant's machine: exposed keys, recovery kits
// left on the disk, an unusable cache, and grants or quotas near their end. It repairs nothing and does
// not know whether stored data is safe. It stands on vault/local and vault/devices.
package doctor
