// Package filesys is what the archiver and the restorer need of the file system: open
// folders, their listings, mounts, time stamps, holes and extended attributes, with small
// files for each operating system. In a backup, it gives up calls to a mount that does not
// answer. It does not know what is to be stored or restored.
package filesys
