#include "base/reasons.h"
#include "storage/stage.h"

#define ZLIB_CONST
#include <utility>

#include <zlib.h>
#include <zstd.h>

namespace redisctl::storage {

namespace {

constexpr size_t codec_buffer_bytes = 256u << 10;

Result<void> not_decompressed(const char* why) {
    return fail(
        Error{ErrorCode::io, "the file cannot be decompressed", why, "use another copy of the file", reasons::damaged});
}

class ZstdEncoder final : public Stage {
  public:
    explicit ZstdEncoder(Consumer out) : out_(std::move(out)) {
        ZSTD_CCtx_setParameter(context_.get(), ZSTD_c_checksumFlag, 1);
    }

    Result<void> write(std::string_view bytes) override { return compress(bytes, ZSTD_e_continue); }
    Result<void> finish() override { return compress({}, ZSTD_e_end); }

  private:
    Result<void> compress(std::string_view bytes, ZSTD_EndDirective directive) {
        ZSTD_inBuffer in{bytes.data(), bytes.size(), 0};
        size_t left = 0;
        do {
            ZSTD_outBuffer out{buffer_.data(), buffer_.size(), 0};
            left = ZSTD_compressStream2(context_.get(), &out, &in, directive);
            if (ZSTD_isError(left))
                return fail(ErrorCode::io, "the data cannot be compressed", ZSTD_getErrorName(left));
            TRY(out_({buffer_.data(), out.pos}));
        } while (directive == ZSTD_e_end ? left > 0 : in.pos < in.size);
        return {};
    }

    Consumer out_;
    std::unique_ptr<ZSTD_CCtx, size_t (*)(ZSTD_CCtx*)> context_{ZSTD_createCCtx(), ZSTD_freeCCtx};
    std::string buffer_ = std::string(codec_buffer_bytes, '\0');
};

class ZstdDecoder final : public Stage {
  public:
    explicit ZstdDecoder(Consumer out) : out_(std::move(out)) {}

    Result<void> write(std::string_view bytes) override {
        ZSTD_inBuffer in{bytes.data(), bytes.size(), 0};
        // A full output buffer inside a frame may leave more output in the decoder.
        for (bool has_more = false; has_more || in.pos < in.size;) {
            ZSTD_outBuffer out{buffer_.data(), buffer_.size(), 0};
            const size_t left = ZSTD_decompressStream(context_.get(), &out, &in);
            if (ZSTD_isError(left)) return not_decompressed(ZSTD_getErrorName(left));
            TRY(out_({buffer_.data(), out.pos}));
            at_end_ = left == 0;
            has_more = !at_end_ && out.pos == out.size;
        }
        return {};
    }
    Result<void> finish() override { return at_end_ ? Result<void>{} : not_decompressed("the file is incomplete"); }

  private:
    Consumer out_;
    std::unique_ptr<ZSTD_DCtx, size_t (*)(ZSTD_DCtx*)> context_{ZSTD_createDCtx(), ZSTD_freeDCtx};
    std::string buffer_ = std::string(codec_buffer_bytes, '\0');
    bool at_end_ = false;
};

class GzipDecoder final : public Stage {
  public:
    explicit GzipDecoder(Consumer out) : out_(std::move(out)) {
        constexpr int gzip_header = 16;
        inflateInit2(&stream_, gzip_header + MAX_WBITS);
    }
    ~GzipDecoder() override { inflateEnd(&stream_); }

    Result<void> write(std::string_view bytes) override {
        stream_.next_in = reinterpret_cast<const Bytef*>(bytes.data());
        stream_.avail_in = static_cast<uInt>(bytes.size());
        for (bool has_more = false; has_more || stream_.avail_in > 0;) {
            if (at_end_) inflateReset(&stream_);
            stream_.next_out = reinterpret_cast<Bytef*>(buffer_.data());
            stream_.avail_out = static_cast<uInt>(buffer_.size());
            const int code = inflate(&stream_, Z_NO_FLUSH);
            if (code != Z_OK && code != Z_STREAM_END && code != Z_BUF_ERROR)
                return not_decompressed(stream_.msg != nullptr ? stream_.msg : zError(code));
            TRY(out_({buffer_.data(), buffer_.size() - stream_.avail_out}));
            at_end_ = code == Z_STREAM_END;
            has_more = !at_end_ && stream_.avail_out == 0;
        }
        return {};
    }
    Result<void> finish() override { return at_end_ ? Result<void>{} : not_decompressed("the file is incomplete"); }

  private:
    Consumer out_;
    z_stream stream_{};
    std::string buffer_ = std::string(codec_buffer_bytes, '\0');
    bool at_end_ = false;
};

}  // namespace

std::unique_ptr<Stage> zstd_encoder(Consumer out) {
    return std::make_unique<ZstdEncoder>(std::move(out));
}

std::unique_ptr<Stage> zstd_decoder(Consumer out) {
    return std::make_unique<ZstdDecoder>(std::move(out));
}

std::unique_ptr<Stage> gzip_decoder(Consumer out) {
    return std::make_unique<GzipDecoder>(std::move(out));
}

}  // namespace redisctl::storage
