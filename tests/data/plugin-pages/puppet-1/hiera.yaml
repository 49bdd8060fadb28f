version: 5
defaults: {datadir: /var/lib/hiera, data_hash: yaml_data}
hierarchy: [{name: common, path: common.yaml}]
