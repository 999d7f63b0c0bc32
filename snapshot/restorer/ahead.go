package restorer

// The walk runs ahead of the workers, so that the source hears early which chunks will be wanted. A job that
// waits holds its node, and keeps its folder open. So jobs have weights, of which aheadRoom may wait: thousands
// of small files, and always 128 jobs, but never more folders than that.
const (
	aheadRoom   = 8192
	heaviestJob = aheadRoom / 128
	weightBytes = 512 // of a node, for each unit
)

// weigh returns the weight of the job that the walk hands out next.
func (r *restoring) weigh(j *restoreJob) int64 {
	if j.dir != r.lastDir {
		r.lastDir = j.dir
		return heaviestJob
	}
	size := len(j.rel) + len(j.node.Content) + len(j.node.Target) + 16*len(j.node.Extents) + j.older.size()
	for _, x := range j.node.Xattrs {
		size += weightBytes/8 + len(x.Name) + len(x.Value)
	}
	return min(2+int64(size/weightBytes), heaviestJob)
}
