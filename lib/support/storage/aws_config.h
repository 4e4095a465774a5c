// Credentials, region and endpoints from the variables and files that the AWS CLI reads. Variables win over the
// profile. No instance metadata service is asked.
#pragma once

#include "base/environment.h"
#include "base/result.h"
#include "base/secret.h"

#include <string>

namespace redisctl::storage {

struct AwsConfig {
    std::string region;
    std::string s3_endpoint, sts_endpoint;  // "https://host[:port][/path]"
    bool virtual_hosts = false;             // the bucket is part of the host name, not of the path
    std::string ca_bundle;                  // a file; empty: the system's CAs
    std::string server_side_encryption;     // the value of x-amz-server-side-encryption; empty: not sent
    // One of: keys; a web identity that STS exchanges for temporary keys; a container credential endpoint.
    std::string key_id;
    Secret secret_key, session_token;
    std::string token_file, role_arn, session_name;
    std::string container_url, container_token_file;
    Secret container_token;

    // Without a slash at the end.
    std::string bucket_url(const std::string& bucket) const;
};

// Errors: usage.
Result<AwsConfig> read_aws_config(const Environment& environment);

}  // namespace redisctl::storage
