# Written by the kitchen, anew with every create: changes to this file are lost.
require "erb"
require "securerandom"

input = KITCHEN_INPUT
rendered = File.join(File.dirname(File.expand_path(__FILE__)), input[:rendered])
unless File.exist?(rendered)
  named = Struct.new(:name, :os_type)
  instance = Struct.new(:name, :suite, :platform, :transport).new(
    input[:instance], named.new(input[:suite]),
    named.new(input[:platform], input[:os_type]), named.new(input[:transport])
  )
  driver = Struct.new(:config, :instance, :vagrant_root) do
    def windows_os?
      instance.platform.os_type == "windows"
    end

    def render(path)
      erb = ERB.new(File.read(path))
      erb.filename = path
      erb.result(binding)
    end
  end
  text = driver.new(input[:config], instance, File.dirname(rendered)).render(input[:template])
  File.write(rendered, text, perm: 0o600)
end
load rendered
