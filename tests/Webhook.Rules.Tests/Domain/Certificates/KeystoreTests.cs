using Webhook.Domain;

namespace Webhook.Tests.Domain.Certificates;

public sealed class KeystoreTests
{
    /// <summary>The signatures of JKS and JCEKS, followed by the format's version.</summary>
    [Theory]
    [InlineData("FEEDFEED00000002")]
    [InlineData("CECECECE00000002")]
    public void A_Java_keystore_gets_the_advice_to_convert_it(string start)
    {
        var error = Assert.Throws<FormatException>(() => CertificateFile.Read(Convert.FromHexString(start), password: null));

        Assert.Contains("keytool -importkeystore", error.Message, StringComparison.Ordinal);
    }
}
