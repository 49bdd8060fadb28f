PREFIX = /opt

all:
	false

install:
	@echo installs into $(PREFIX)
