require 'serverspec'
set :backend, :exec

describe user('kitchen') do
  it { should exist }
end
