// The precompiled header of the test programs is made for this file.
