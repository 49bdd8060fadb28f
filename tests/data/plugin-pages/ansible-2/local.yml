driver: {name: docker, image: "banquet/debian-ansible:1", pull: never}
platforms: [{name: linux}]
