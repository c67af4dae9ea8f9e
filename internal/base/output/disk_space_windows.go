package output

import "golang.org/x/sys/windows"

func free(dir string) (bytes uint64, known bool) {
	path, err := windows.UTF16PtrFromString(dir)
	if err != nil || windows.GetDiskFreeSpaceEx(path, &bytes, nil, nil) != nil {
		return 0, false
	}
	return bytes, true
}
