// Package content reads the stored chunks of a snapshot: it loads index parts on demand, locates segments, keeps
// sealed copies of directories, and notes holders that hang or fail. It does not interpret trees, and leaves
// decoding to vault/object.
//
// Returning waits for the holders of segments that an undo has just taken out of the trash.
//
// SPEC: Holders do not serve their trash, and learn of an undo with a delay. So for two hours after an undo, refusal 12
// proves no loss of its segments.
package content
