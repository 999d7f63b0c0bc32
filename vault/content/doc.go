// Package content reads the stored chunks of a snapshot: it loads index parts on demand, locates segments, keeps
// sealed copies of directories, and notes holders that hang or fail. It does not interpret trees, and leaves
// decoding to vault/object.
package content
