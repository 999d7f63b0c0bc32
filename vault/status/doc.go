// Package status asks every holder to prove its shards, weighs what is missing, and gives the one verdict
// that status, check and whatif share. It reads samples only, and needs a key only to find the open logs of buckets.
package status
