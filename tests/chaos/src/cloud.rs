//! The cloud in which a driver makes its machines.

use crate::ec2::Ec2;
use crate::kubernetes::Kubernetes;
use crate::look::Found;
use crate::openstack::OpenStack;

pub enum Cloud {
    Ec2(Ec2),
    OpenStack(OpenStack),
    Kubernetes(Kubernetes),
}

impl Cloud {
    pub fn endpoint(&self) -> &str {
        match self {
            Self::Ec2(cloud) => &cloud.endpoint,
            Self::OpenStack(cloud) => &cloud.url,
            Self::Kubernetes(cloud) => &cloud.kubeconfig,
        }
    }

    /// The variables with the credentials.
    pub fn variables(&self) -> Vec<(&str, &str)> {
        match self {
            Self::Ec2(_) => vec![
                ("AWS_ACCESS_KEY_ID", "test"),
                ("AWS_SECRET_ACCESS_KEY", "test"),
            ],
            Self::OpenStack(cloud) => cloud.variables().into(),
            Self::Kubernetes(cloud) => cloud.variables().into(),
        }
    }

    /// The resources that have `token` in their names or tags.
    pub fn named(&self, token: &str) -> Result<Vec<Found>, String> {
        let found = match self {
            Self::Ec2(cloud) => cloud.named(token),
            Self::OpenStack(cloud) => cloud.named(token),
            Self::Kubernetes(cloud) => cloud.named(token),
        };
        Ok(found?.into_iter().map(Found::Cloud).collect())
    }
}
