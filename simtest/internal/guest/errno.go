package guest

import (
	"errors"
	"os"
	"syscall"
)

// errno is an error number of WASI. 0 is none.
type errno uint32

const (
	eACCES        errno = 2
	eADDRINUSE    errno = 3
	eADDRNOTAVAIL errno = 4
	eAGAIN        errno = 6
	eBADF         errno = 8
	eBUSY         errno = 10
	eCONNREFUSED  errno = 14
	eCONNRESET    errno = 15
	eDESTADDRREQ  errno = 17
	eEXIST        errno = 20
	eHOSTUNREACH  errno = 23
	eINVAL        errno = 28
	eIO           errno = 29
	eISDIR        errno = 31
	eLOOP         errno = 32
	eMFILE        errno = 33
	eMSGSIZE      errno = 35
	eNAMETOOLONG  errno = 37
	eNODEV        errno = 43
	eNOENT        errno = 44
	eNOMEM        errno = 48
	eNOPROTOOPT   errno = 50
	eNOSPC        errno = 51
	eNOSYS        errno = 52
	eNOTCONN      errno = 53
	eNOTDIR       errno = 54
	eNOTEMPTY     errno = 55
	eNOTSOCK      errno = 57
	eNOTSUP       errno = 58
	ePERM         errno = 63
	ePIPE         errno = 64
	eSPIPE        errno = 70
	eTIMEDOUT     errno = 73
)

var errAddressSpace = errors.New("guest: out of address space")

// failed returns the number of a file system's error, and records a failure of the disk.
func (g *guest) failed(err error) errno {
	switch {
	case err == nil:
		return 0
	case errors.Is(err, errAddressSpace):
		return eNOMEM
	case errors.Is(err, syscall.ENOTEMPTY):
		return eNOTEMPTY
	case errors.Is(err, syscall.EEXIST), errors.Is(err, os.ErrExist):
		return eEXIST
	case errors.Is(err, os.ErrNotExist):
		return eNOENT
	case errors.Is(err, syscall.ENOTDIR):
		return eNOTDIR
	case errors.Is(err, syscall.EISDIR):
		return eISDIR
	case errors.Is(err, syscall.EAGAIN):
		return eAGAIN
	case errors.Is(err, syscall.EINVAL), errors.Is(err, os.ErrInvalid), errors.Is(err, syscall.EBUSY), errors.Is(err, syscall.EPERM):
		return eINVAL
	case errors.Is(err, syscall.EACCES):
		return eACCES
	case errors.Is(err, syscall.EBADF):
		return eBADF
	}
	g.diskFailed = true
	g.diskFailedAt = g.env.Mono()
	if errors.Is(err, syscall.ENOSPC) {
		return eNOSPC
	}
	return eIO
}
