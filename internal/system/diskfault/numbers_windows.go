package diskfault

import (
	"syscall"

	"golang.org/x/sys/windows"
)

func full() []syscall.Errno {
	return []syscall.Errno{windows.ERROR_DISK_FULL, windows.ERROR_HANDLE_DISK_FULL, windows.ERROR_DISK_QUOTA_EXCEEDED, syscall.ENOSPC}
}

func readOnly() []syscall.Errno { return []syscall.Errno{windows.ERROR_WRITE_PROTECT, syscall.EROFS} }

func failing() []syscall.Errno {
	return []syscall.Errno{
		windows.ERROR_CRC, windows.ERROR_SECTOR_NOT_FOUND, windows.ERROR_READ_FAULT, windows.ERROR_WRITE_FAULT, windows.ERROR_IO_DEVICE,
		windows.ERROR_DEVICE_HARDWARE_ERROR, windows.ERROR_FILE_CORRUPT, windows.ERROR_DISK_CORRUPT, syscall.EIO, syscall.EBADMSG,
	}
}

func silent() []syscall.Errno {
	return []syscall.Errno{windows.ERROR_SEM_TIMEOUT, windows.ERROR_NOT_READY, windows.ERROR_DEV_NOT_EXIST}
}
