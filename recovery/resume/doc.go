// Package resume keeps what a lost machine did for a vault until this machine has resumed or declined it, and knows the
// file in which an owner reviews that. It runs, opens and contacts nothing that the lost machine's settings name; setup
// does, once they are accepted. It stands on package settings, and on files in this machine's home folder.
package resume
