// Package memory knows how much memory this process may count on, sizes buffers from that, and finds out whether the
// kernel has killed an earlier process for lack of it. It does not know what the buffers are for, and changes no
// setting of the Go runtime. It stands on the cgroups of Linux, and elsewhere on the size of the machine's memory.
package memory
